FROM scratch
COPY root /
RUN ln -s /usr/lib/postgresql/*/bin /usr/lib/postgresql/bin && mkdir -p /var/run/postgresql /docker-entrypoint-initdb.d
# The installation of tzdata makes this link. Without it, initdb compares all time zones, in most of its syscalls.
RUN ln -s /usr/share/zoneinfo/Etc/UTC /etc/localtime
COPY entrypoint /usr/local/bin/
ENV PATH=/usr/lib/postgresql/bin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin PGDATA=/var/lib/postgresql/data PGUSER=postgres
VOLUME /var/lib/postgresql/data
STOPSIGNAL SIGINT
ENTRYPOINT ["entrypoint"]
CMD ["postgres", "-c", "jit=off"]
