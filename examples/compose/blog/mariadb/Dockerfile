FROM scratch
COPY root /
RUN sed -i s/^mariadb/mysql/ /etc/passwd /etc/group && mkdir -p /run/mysqld /var/lib/mysql /docker-entrypoint-initdb.d \
 && ln -s mawk /usr/bin/awk && printf '[mariadbd]\nskip-name-resolve\n' > /etc/mysql/my.cnf
COPY entrypoint /usr/local/bin/
VOLUME /var/lib/mysql
ENTRYPOINT ["entrypoint"]
CMD ["mariadbd"]
