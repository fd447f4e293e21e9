package org.trestle.deploy.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Gives processes the CPU weights of the package's units without systemd. It needs root, and changes only cgroups that it creates. */
public final class CpuGroups implements AutoCloseable {
    private static final Path UNIFIED = Path.of("/sys/fs/cgroup");
    private static final Path LEGACY = UNIFIED.resolve("cpu");
    private static final String WEIGHT_SETTING = "CPUWeight=";
    private static final int DEFAULT_WEIGHT = 100;
    private static final int DEFAULT_LEGACY_SHARES = 1024;

    private final Path units;
    private final boolean isLegacy = Files.exists(LEGACY.resolve("cpu.shares"));
    private final Deque<Path> created = new ArrayDeque<>();

    /** @param units the directory of the package's unit files */
    public CpuGroups(Path units) {
        this.units = units;
    }

    /** A cgroup, whose weight applies among its siblings. */
    public record Group(String name, int weight) {
        public Group(String name) {
            this(name, DEFAULT_WEIGHT);
        }
    }

    /** Returns a group with the weight of a unit. */
    public Group like(String unit, String name) throws IOException {
        for (String line : Files.readAllLines(units.resolve(unit))) {
            if (line.startsWith(WEIGHT_SETTING)) {
                return new Group(name, Integer.parseInt(line.substring(WEIGHT_SETTING.length())));
            }
        }
        throw new IOException(unit + " has no CPU weight");
    }

    /** Creates nested groups, and returns the command prefix that runs a command in the last one. */
    public List<String> wrapper(Group... path) throws IOException {
        Path directory = isLegacy ? LEGACY : UNIFIED;
        for (Group group : path) {
            if (!isLegacy && created.contains(directory)) {
                Files.writeString(directory.resolve("cgroup.subtree_control"), "+cpu");
            }
            directory = directory.resolve("trestle-" + ProcessHandle.current().pid() + "-" + group.name());
            if (!created.contains(directory)) {
                create(directory, group.weight());
            }
        }
        return List.of("sh", "-ec", "echo $$ >\"$0/cgroup.procs\"; exec \"$@\"", directory.toString());
    }

    private void create(Path directory, int weight) throws IOException {
        try {
            created.push(Files.createDirectory(directory));
            Files.writeString(
                    directory.resolve(isLegacy ? "cpu.shares" : "cpu.weight"),
                    Integer.toString(isLegacy ? weight * DEFAULT_LEGACY_SHARES / DEFAULT_WEIGHT : weight));
        } catch (IOException refused) {
            throw new IOException(
                    "cannot create the cgroup " + directory + "; run as root, on a host with the CPU controller",
                    refused);
        }
    }

    /** Kills the processes that remain in the groups, and removes the groups. */
    @Override
    public void close() throws IOException {
        long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
        while (!created.isEmpty()) {
            Path group = created.pop();
            while (killMembers(group) && System.nanoTime() < deadline) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
            }
            Files.delete(group);
        }
    }

    private static boolean killMembers(Path group) throws IOException {
        List<String> members = Files.readAllLines(group.resolve("cgroup.procs"));
        members.forEach(pid -> ProcessHandle.of(Long.parseLong(pid)).ifPresent(ProcessHandle::destroyForcibly));
        return !members.isEmpty();
    }
}
