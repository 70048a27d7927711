FROM scratch
COPY root /
RUN ln -s redis-check-rdb /usr/bin/redis-server && rm /usr/bin/redis-benchmark
COPY entrypoint /usr/local/bin/
VOLUME /data
WORKDIR /data
ENTRYPOINT ["entrypoint"]
CMD ["redis-server", "--protected-mode", "no"]
