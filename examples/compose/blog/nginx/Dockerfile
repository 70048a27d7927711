FROM scratch
COPY root /
RUN busybox rm -rf /var/www
COPY nginx.conf /etc/nginx/
STOPSIGNAL SIGQUIT
CMD ["nginx"]
