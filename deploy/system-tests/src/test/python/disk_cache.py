"""Presents an image file as a disk with a volatile write cache, through FUSE.

usage: disk_cache.py IMAGE MOUNT_POINT SEED

The disk is MOUNT_POINT/disk, and the program prints a line when it is ready. A line of process IDs on the standard input cuts the
power during the next flush: the processes stop, a random half of the cached blocks reaches the image, and the number of lost blocks
is printed. The end of the input then kills the processes. Later writes never reach the image, but succeed, so that the file system
can be unmounted. The program exits when the disk is no longer mounted.
"""
import contextlib
import os
import random
import signal
import stat
import sys
import threading

import fusepy

BLOCK_BYTES = 4096
MAX_WAIT_FOR_FLUSH_SECONDS = 1


class CachingDisk(fusepy.Operations):
    use_ns = True

    def __init__(self, image, seed):
        self.image = os.open(image, os.O_RDWR)
        self.random = random.Random(seed)
        self.mutex = threading.Lock()
        self.cache = {}
        self.processes = []
        self.power_off = threading.Event()
        self.killed = threading.Event()

    def init(self, path):
        threading.Thread(target=self.await_power_cut, daemon=True).start()
        print('ready', flush=True)

    def getattr(self, path, fh=None):
        kind = stat.S_IFDIR if path == '/' else stat.S_IFREG
        return {'st_mode': kind | 0o700, 'st_nlink': 1, 'st_size': os.fstat(self.image).st_size}

    def blocks(self, offset, size):
        """Returns the whole blocks that cover a range."""
        starts = range(offset - offset % BLOCK_BYTES, offset + size, BLOCK_BYTES)
        return b''.join(self.cache.get(start) or os.pread(self.image, BLOCK_BYTES, start) for start in starts)

    def read(self, path, size, offset, fh):
        with self.mutex:
            return self.blocks(offset, size)[offset % BLOCK_BYTES:][:size]

    def write(self, path, data, offset, fh):
        with self.mutex:
            skipped = offset % BLOCK_BYTES
            old = self.blocks(offset, len(data))
            new = old[:skipped] + data + old[skipped + len(data):]
            for start in range(0, len(new), BLOCK_BYTES):
                self.cache[offset - skipped + start] = new[start:start + BLOCK_BYTES]
        return len(data)

    def fsync(self, path, datasync, fh):
        with self.mutex:
            if not self.processes:
                self.store(list(self.cache))
                return
        self.cut_power()
        self.killed.wait()  # No process may see this flush succeed.

    def store(self, offsets):
        for offset in offsets:
            os.pwrite(self.image, self.cache.pop(offset), offset)

    def await_power_cut(self):
        self.processes = [int(word) for word in sys.stdin.readline().split()]
        if self.processes:
            self.power_off.wait(MAX_WAIT_FOR_FLUSH_SECONDS)
            self.cut_power()
            sys.stdin.read()
            self.send(signal.SIGKILL)
            self.killed.set()

    def cut_power(self):
        with self.mutex:
            if not self.power_off.is_set():
                self.send(signal.SIGSTOP)
                self.store([offset for offset in self.cache if self.random.random() < 0.5])
                self.power_off.set()
                print(len(self.cache), flush=True)

    def send(self, number):
        for process in self.processes:
            with contextlib.suppress(ProcessLookupError):  # Another disk of the same machine may have killed it.
                os.kill(process, number)


if __name__ == '__main__':
    fusepy.FUSE(CachingDisk(sys.argv[1], sys.argv[3]), sys.argv[2], foreground=True, nothreads=True, big_writes=True)
