FROM scratch
COPY root /
# Debian has one binary for both names.
RUN ln -s redis-check-rdb /usr/bin/redis-server && mkdir /data
