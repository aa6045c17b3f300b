"""Readers of libosdp on one bus, each with a keypad, a timed relay and two inputs.

usage: osdp_bus.py (serial | TCP-PORT) READER...   one for each address from 0: a key in hexadecimal, `install` or `plain`.
       With `-untimed` after it, the relay has no timer
input: ADDRESS and `card BITS`, `keys 1234#`, `input NUMBER STATE`, `tamper STATE`, `cable (good | cut | noisy)`, or `lose COUNT` for the
       next replies to output commands
output: JSON lines with the port, each command that a reader executes, and each input that is done
"""

import json
import os
import queue
import socket
import sys
import threading
import time
import tty

import osdp
from osdp import Capability, StatusReportType, commands, events

# The reader waits in `read` instead, so that it answers at once.
osdp.peripheral_device.REFRESH_INTERVAL = 0.0002
OUTPUT_COMMAND = 0x68
CARD_REPLY = 0x50
wire = None


def report(**fields):
    os.write(1, (json.dumps({"at": time.time(), **fields}) + "\n").encode())


class Reader(osdp.Channel):
    def __init__(self, address, mode):
        self.address, self.frames, self.cable, self.losses, self.is_output = address, queue.Queue(), "good", 0, False
        self.inputs, self.local, self.is_held, self.pulse_end = bytearray(2), bytearray(2), False, 0
        mode, is_untimed, _ = mode.partition("-untimed")
        flags = {"install": [osdp.LibFlag.InstallMode], "plain": []}
        key = None if mode in flags else bytes.fromhex(mode)
        info = osdp.PDInfo(address, self, scbk=key, flags=flags.get(mode, [osdp.LibFlag.EnforceSecure]))
        parts = [(Capability.OutputControl, 1 if is_untimed else 4, 1), (Capability.ContactStatusMonitoring, 1, 2)]
        parts += [(Capability.LEDControl, 4, 1), (Capability.AudibleControl, 2, 1)]
        self.device = osdp.PeripheralDevice(info, osdp.PDCapabilities(parts), log_level=osdp.LogLevel(0), command_handler=self.execute)
        self.device.start()

    def read(self, max_bytes):
        try:
            frame = self.frames.get(timeout=0.02)
        except queue.Empty:
            return b""
        self.is_output = frame[8] == OUTPUT_COMMAND
        return frame

    def write(self, frame):
        if frame[7:9] == bytes([0x18, CARD_REPLY]):
            report(address=self.address, sent="card")
        if self.is_output and self.losses:
            self.losses -= 1
            report(address=self.address, lost=True)
        else:
            try:
                os.write(wire, b"\x53\x80\xff\x7f" + frame[:-1] + bytes([frame[-1] ^ 1]) if self.cable == "noisy" else frame)
            except OSError:
                pass
        return len(frame)

    def flush(self):
        pass

    def execute(self, command):
        details = {}
        match command:
            case commands.Status():
                relay = [self.is_held or time.time() < self.pulse_end]
                states = {StatusReportType.Input: self.inputs, StatusReportType.Local: self.local, StatusReportType.Output: relay}
                return commands.Status(type=command.type, report=bytes(states[command.type]))
            case commands.Output():
                details = {"control": int(command.control_code), "tenths": command.timer_count}
                self.is_held = {1: False, 2: True}.get(details["control"], self.is_held)
                self.pulse_end = time.time() + command.timer_count / 10
            case commands.LED():
                details = {"colour": command.temporary.on_color.name}
            case commands.Keyset():
                details = {"key": command.data.hex()}
        report(address=self.address, command=type(command).__name__, **details)

    def obey(self, words):
        match words:
            case ["card", bits]:
                data = bytes(int(bits[at : at + 8].ljust(8, "0"), 2) for at in range(0, len(bits), 8))
                self.device.submit_event(events.CardRead(format=osdp.CardFormat.Wiegand, data=data, bits=len(bits)))
            case ["keys", keys]:
                for key in keys.replace("#", "\r"):
                    self.device.submit_event(events.KeyPress(data=key.encode()))
            case ["input", number, state]:
                self.inputs[int(number)] = int(state)
                self.device.submit_event(events.Status(type=StatusReportType.Input, report=bytes(self.inputs)))
            case ["tamper", state]:
                self.local[0] = int(state)
                self.device.submit_event(events.Status(type=StatusReportType.Local, report=bytes(self.local)))
            case ["cable", state]:
                self.cable = state
            case ["lose", count]:
                self.losses = int(count)


def distribute(descriptor):
    """Gives each frame, which begins with a mark, to the reader with its address."""
    global wire
    wire = descriptor
    with open(descriptor, "rb") as stream:
        while len(head := stream.read(5)) == 5:
            # After a broken frame, a real reader looks for the start of the next one.
            while not (head.startswith(b"\xff\x53") and 7 <= int.from_bytes(head[3:], "little") <= 1440):
                if not (byte := stream.read(1)):
                    return
                head = head[1:] + byte
            frame = head + stream.read(int.from_bytes(head[3:], "little") - 4)
            if frame[2] < len(readers) and readers[frame[2]].cable != "cut":
                readers[frame[2]].frames.put(frame)


def accept(server):
    while True:
        try:
            distribute(server.accept()[0].detach())
        except ConnectionError:
            pass


readers = [Reader(address, mode) for address, mode in enumerate(sys.argv[2:])]
if sys.argv[1] == "serial":
    own_end, gateway_end = os.openpty()
    tty.setraw(gateway_end)
    threading.Thread(target=distribute, args=[own_end], daemon=True).start()
    report(port=os.ttyname(gateway_end))
else:
    threading.Thread(target=accept, args=[socket.create_server(("127.0.0.1", int(sys.argv[1])))], daemon=True).start()
    report(port=f"127.0.0.1:{sys.argv[1]}")
for line in sys.stdin:
    readers[int(line.split()[0])].obey(line.split()[1:])
    report(done=line.strip())
os._exit(0)
