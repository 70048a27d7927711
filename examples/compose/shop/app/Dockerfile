FROM scratch
COPY root /
# As the packages do when they are installed.
RUN python3 -m compileall -q --invalidation-mode unchecked-hash /usr/lib/python3*
COPY shop.py /app/
USER app
WORKDIR /app
HEALTHCHECK --interval=2s --retries=30 CMD ["python3", "-c", "import socket; socket.create_connection(('127.0.0.1', 8000))"]
CMD ["python3", "shop.py"]
