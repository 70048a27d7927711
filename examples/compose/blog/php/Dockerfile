FROM scratch
COPY root /
RUN ln -s /usr/bin/php[0-9]* /usr/bin/php && ln -s /usr/sbin/php-fpm[0-9]* /usr/sbin/php-fpm \
 && printf '%s\n' extension=mysqlnd extension=mysqli display_errors=0 log_errors=1 > /etc/php.ini \
 && mkdir -p /var/www/html/posts && chown php /var/www/html/posts
COPY fpm.conf /etc/
COPY publish.php check.php /var/www/html/
ENV PHPRC=/etc
WORKDIR /var/www/html
STOPSIGNAL SIGQUIT
CMD ["php-fpm", "--fpm-config", "/etc/fpm.conf"]
