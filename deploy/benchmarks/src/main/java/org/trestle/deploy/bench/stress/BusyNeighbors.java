package org.trestle.deploy.bench.stress;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.trestle.deploy.bench.ServerProcess;

/** Processes that saturate the processors and the disk, half as services and half as users' sessions. */
public final class BusyNeighbors implements AutoCloseable {
    static final int SPINNERS = 64;
    static final int WRITERS = 2;

    private static final List<String> SLICES = List.of("system.slice", "user.slice");

    /** Each process ends when the file $1 is deleted, so that none outlives the directory of an interrupted run. */
    private static final String SPIN = "while [ -e \"$1\" ]; do :; done";

    private static final String WRITE =
            "while [ -e \"$1\" ]; do dd if=/dev/zero of=\"$2\" bs=1M count=64 oflag=direct conv=notrunc,fsync status=none; done";

    private final Path directory;
    private final List<Process> processes = new ArrayList<>();

    /** Decides where the neighbors run. */
    public interface Placement {
        /** Returns the command prefix that runs a command to its end, in a new group of a slice. */
        List<String> wrapper(String slice, String name) throws IOException;
    }

    /** @param directory a new directory on the nodes' disk */
    public BusyNeighbors(Path directory) throws IOException {
        this.directory = Files.createDirectories(directory);
    }

    /** Starts the processes, and waits until all of them run. */
    public void start(Placement placement) throws IOException {
        Path marker = Files.createFile(directory.resolve("running"));
        for (int i = 0; i < WRITERS + SPINNERS; i++) {
            String name = "neighbor" + i;
            List<String> command = new ArrayList<>(placement.wrapper(SLICES.get(i % SLICES.size()), name));
            String script = "echo; read -r start || true; " + (i < WRITERS ? WRITE : SPIN);
            command.addAll(List.of(
                    "sh",
                    "-ec",
                    script,
                    name,
                    marker.toString(),
                    directory.resolve(name).toString()));
            Process process = new ProcessBuilder(command)
                    .redirectError(ProcessBuilder.Redirect.appendTo(errors().toFile()))
                    .start();
            processes.add(process);
            if (process.getInputStream().read() < 0) {
                throw new IOException("a neighbor did not start: " + Files.readString(errors()));
            }
        }
        for (Process process : processes) {
            process.getOutputStream().close();
        }
    }

    /** Throws if a process has ended, because a measurement without it would be too good. */
    void requireRunning() throws IOException {
        if (!processes.stream().allMatch(Process::isAlive)) {
            throw new IOException("a neighbor has ended early: " + Files.readString(errors()));
        }
    }

    private Path errors() {
        return directory.resolve("errors");
    }

    @Override
    public void close() throws IOException {
        Files.deleteIfExists(directory.resolve("running"));
        for (Process process : processes) {
            if (!ServerProcess.awaitExit(process, 60_000)) {
                throw new IOException("the neighbor with the process ID " + process.pid() + " does not end");
            }
        }
    }
}
