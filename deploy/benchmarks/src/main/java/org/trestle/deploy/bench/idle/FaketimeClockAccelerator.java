package org.trestle.deploy.bench.idle;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Uses libfaketime to accelerate a node's clocks and shorten its waits. */
final class FaketimeClockAccelerator {
    private static final String LIBRARY = "faketime/libfaketimeMT.so.1";

    private FaketimeClockAccelerator() {}

    /** Returns the environment variables for this speed factor. There are none for a factor of 1. */
    static Map<String, String> environment(int times) throws IOException {
        if (times == 1) {
            return Map.of();
        }
        return Map.of(
                "LD_PRELOAD",
                library().toString(),
                "FAKETIME",
                "+0 x" + times,
                "FAKETIME_DONT_FAKE_MONOTONIC",
                "0",
                // Enable libfaketime's fix for monotonic timed waits. Without it, Java threads compute a deadline from
                // the accelerated clock but wait for it on the real clock.
                "FAKETIME_FORCE_MONOTONIC_FIX",
                "1",
                // Make Netty wait for timeouts on a timerfd. By default it uses epoll_pwait2, which libfaketime does
                // not accelerate.
                "TRESTLE_JAVA_OPTS",
                "-Dio.netty.channel.epoll.epollWaitThreshold=0 "
                        + System.getenv().getOrDefault("TRESTLE_JAVA_OPTS", ""));
    }

    /**
     * Removes the shared memory files that libfaketime leaves behind when a process calls exec, as the node's launcher
     * does.
     */
    static void deleteSharedMemory(List<Long> ended) throws IOException {
        for (long process : ended) {
            Files.deleteIfExists(Path.of("/dev/shm/faketime_shm_" + process));
            Files.deleteIfExists(Path.of("/dev/shm/sem.faketime_sem_" + process));
        }
    }

    private static Path library() throws IOException {
        try (Stream<Path> found = Files.find(Path.of("/usr/lib"), 3, (path, type) -> path.endsWith(LIBRARY))) {
            return found.findFirst()
                    .orElseThrow(() -> new IOException("a faster clock needs " + LIBRARY
                            + ": apt-get install libfaketime; or wait for the real one: --faster 1"));
        }
    }
}
