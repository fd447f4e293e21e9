package org.trestle.deploy.bench.turn;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.trestle.deploy.bench.ServerProcess;

/** Gives the server a dedicated CPU core if the host has at least two. */
final class CpuAffinity {
    private static final boolean PINNED = Runtime.getRuntime().availableProcessors() > 1
            && (Files.isExecutable(Path.of("/usr/bin/taskset")) || Files.isExecutable(Path.of("/bin/taskset")));

    private CpuAffinity() {}

    /** Returns a command that runs a server on the first core. */
    static ProcessBuilder first(String... command) {
        List<String> arguments = new ArrayList<>(PINNED ? List.of("taskset", "-c", "0") : List.of());
        arguments.addAll(List.of(command));
        return new ProcessBuilder(arguments);
    }

    /** Pins this process to all cores except the first, which is reserved for the server. */
    static void pinToOtherCores() throws IOException {
        if (PINNED) {
            int last = Runtime.getRuntime().availableProcessors() - 1;
            String self = Long.toString(ProcessHandle.current().pid());
            ServerProcess.run(new ProcessBuilder("taskset", "-a", "-c", "-p", "1-" + last, self), "");
        }
    }
}
