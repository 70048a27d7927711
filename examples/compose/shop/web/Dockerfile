FROM scratch
COPY root /
RUN mkdir -p /var/lib/nginx /var/log/nginx \
 && ln -s /dev/stdout /var/log/nginx/access.log && ln -s /dev/stderr /var/log/nginx/error.log
COPY entrypoint /
COPY configure.sh /docker-entrypoint.d/
COPY nginx.conf /etc/nginx/
STOPSIGNAL SIGQUIT
ENTRYPOINT ["/entrypoint"]
CMD ["nginx", "-g", "daemon off;"]
