FROM scratch
COPY root /
COPY shop.py /app/
USER app
WORKDIR /app
HEALTHCHECK --interval=2s --retries=30 CMD ["python3", "-c", "import socket; socket.create_connection(('127.0.0.1', 8000))"]
CMD ["python3", "shop.py"]
