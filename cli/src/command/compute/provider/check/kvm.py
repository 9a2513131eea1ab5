"""Runs a guest of one instruction in KVM. Prints the result, the CPU's vendor and its level of x86-64."""

import ctypes
import fcntl
import mmap
import os
import re
import struct
import subprocess

CREATE_VM, RUN_BYTES, CREATE_VCPU, SET_TSS, RUN, SET_MEMORY = 0xAE01, 0xAE04, 0xAE41, 0xAE47, 0xAE80, 0x4020AE46
EXIT_HLT = 5


def boot() -> str:
    kvm = os.open("/dev/kvm", os.O_RDWR)
    vm = fcntl.ioctl(kvm, CREATE_VM, 0)
    fcntl.ioctl(vm, SET_TSS, 0x10000)

    # A CPU begins in the last page below 4 GiB.
    page = mmap.mmap(-1, 4096)
    page.write(b"\xf4" * 4096)
    address = ctypes.addressof(ctypes.c_char.from_buffer(page))
    fcntl.ioctl(vm, SET_MEMORY, struct.pack("IIQQQ", 0, 0, 0xFFFFF000, 4096, address))

    vcpu = fcntl.ioctl(vm, CREATE_VCPU, 0)
    state = mmap.mmap(vcpu, fcntl.ioctl(kvm, RUN_BYTES, 0))
    fcntl.ioctl(vcpu, RUN, 0)
    return "runs" if struct.unpack_from("I", state, 8)[0] == EXIT_HLT else "fails"


try:
    result = boot()
except FileNotFoundError:
    result = "missing"
except OSError:
    result = "fails"

with open("/proc/cpuinfo") as file:
    vendor = "AMD" if "AuthenticAMD" in file.read() else "Intel"
loader = subprocess.run(["/lib64/ld-linux-x86-64.so.2", "--help"], capture_output=True, text=True, check=False)
print(result, vendor, max(re.findall(r"x86-64-v(\d) \(supported", loader.stdout), default="1"))
