"""Orders 20 times, and repeats an order whose answer is lost."""

import time
import urllib.request

for number in range(1, 21):
    while True:
        time.sleep(0.25)
        try:
            count = int(urllib.request.urlopen("http://shop:8000/order", b"", timeout=2).read())
            break
        except Exception:
            pass
    if count > number:
        print("ordered twice")
        break
