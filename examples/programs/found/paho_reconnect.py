"""Publishes 80 numbers with QoS 2, or receives them and says if they come twice, out of order, or never."""

import sys
import time

from paho.mqtt import client as mqtt

name, numbers = sys.argv[1], []


def on_message(_client: mqtt.Client, _data: None, message: mqtt.MQTTMessage) -> None:
    number = int(message.payload)
    if number in numbers:
        print(f"twice: {number}")
    elif numbers and number < numbers[-1]:
        print(f"out of order: {number} follows {numbers[-1]}")
    numbers.append(number)


client = mqtt.Client(mqtt.CallbackAPIVersion.VERSION2, name, clean_session=False)
client.on_message = on_message
client.connect("server", keepalive=2 if name == "publisher" else 60)
client.loop_start()
if name == "subscriber":
    client.subscribe("numbers", qos=2)
    time.sleep(24)
    lost = set(range(80)) - set(numbers)
    print(f"{len(lost)} are lost" if lost else "all have arrived")
else:
    for number in range(80):
        time.sleep(0.2)
        client.publish("numbers", number, qos=2)
    time.sleep(8)
