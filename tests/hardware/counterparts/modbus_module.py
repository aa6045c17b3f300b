"""A module of pymodbus with the address 1, behind a cable that can fail. It has 16 coils, inputs, holding and input registers.

usage: modbus_module.py (tcp | rtu | serial) FIRST-OF-TWO-PORTS [REGISTER...]   `rtu`: RTU frames over TCP
input: `coil NUMBER STATE`, `input NUMBER STATE`, or `cable (good | cut | loses-confirmations)`
output: JSON lines with the port, each write of the gateway, each lost request, and each input that is done
"""

import contextlib
import json
import os
import socket
import sys
import threading
import time
import tty

from pymodbus import FramerType
from pymodbus.client import ModbusTcpClient
from pymodbus.server import StartTcpServer
from pymodbus.simulator import DataType, SimData, SimDevice

kind, port, registers = sys.argv[1], int(sys.argv[2]), [int(word, 16) for word in sys.argv[3:]]
framer, module_address, cable = FramerType.SOCKET if kind == "tcp" else FramerType.RTU, ("127.0.0.1", port + 1), "good"
READ_DISCRETE_INPUTS = 2
inputs = {}


def report(**fields):
    os.write(1, (json.dumps(fields) + "\n").encode())


def forward(descriptor):
    with open(descriptor, "r+b", buffering=0) as gateway, socket.create_connection(module_address) as module:
        while request := gateway.read(512):
            address, function, *fields = request[6:] if kind == "tcp" else request[:-2]
            if function > 4:
                report(write=True, function=function, register=fields[0] * 256 + fields[1], value=fields[-2] * 256 + fields[-1])
            if cable == "cut" or address != 1:
                report(lost=True)
                continue
            module.sendall(request)
            response = module.recv(512)
            if function <= 4 or cable != "loses-confirmations":
                gateway.write(response)


async def read_inputs(function, _first, _address, _count, words, _values):
    if function == READ_DISCRETE_INPUTS:
        words[0] = sum(1 << number for number, is_on in inputs.items() if is_on)


def accept(server):
    while True:
        with contextlib.suppress(ConnectionError):
            forward(server.accept()[0].detach())


tables = [[SimData(0, values=[False] * 16, datatype=DataType.BITS)] for _ in range(2)]
tables += [[SimData(0, values=(registers + [0] * 16)[:16], datatype=DataType.REGISTERS)] for _ in range(2)]
options = {"address": module_address, "framer": framer}
simulated = SimDevice(1, simdata=tuple(tables), action=read_inputs)
threading.Thread(target=StartTcpServer, args=[simulated], kwargs=options, daemon=True).start()
for _ in range(600):
    with contextlib.suppress(ConnectionError), socket.create_connection(module_address):
        break
    time.sleep(0.05)
if kind == "serial":
    own_end, gateway_end = os.openpty()
    tty.setraw(gateway_end)
    threading.Thread(target=forward, args=[own_end], daemon=True).start()
    report(port=os.ttyname(gateway_end))
else:
    threading.Thread(target=accept, args=[socket.create_server(("127.0.0.1", port))], daemon=True).start()
    report(port=f"127.0.0.1:{port}")
with ModbusTcpClient("127.0.0.1", port=port + 1, framer=framer) as client:
    for line in sys.stdin:
        match line.split():
            case ["coil", number, state]:
                client.write_coil(int(number), state == "1")
            case ["input", number, state]:
                inputs[int(number)] = state == "1"
            case ["cable", state]:
                cable = state
        report(done=line.strip())
