package org.trestle.deploy.bridge;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.history.HistoryEvent.EventType;
import org.trestle.deploy.history.HistoryFile;
import org.trestle.deploy.history.NumberRangeSet;

/**
 * Simulates an operator who adds call bridges continuously, on each node in turn, and records which additions were
 * acknowledged.
 */
public final class OperatorWriteSimulator {
    private static final String PREFIX = "probe" + ProcessHandle.current().pid() + "x";
    private static final Pattern NAME = Pattern.compile("(?m)" + PREFIX + "([0-9]{1,9})$");
    /**
     * The number of writes between two reads of the list of call bridges. Each read uses a different node than the
     * preceding write. There are no reads unless a history file is being recorded.
     */
    private static final int WRITES_PER_READ = 5;

    private final List<Path> directories;
    private final Duration pause;
    private final Queue<String> acknowledged = new ConcurrentLinkedQueue<>();
    private final Queue<String> attempted = new ConcurrentLinkedQueue<>();
    private final Thread thread = new Thread(this::write, "writes");
    private final @Nullable HistoryFile history;
    private volatile boolean stopped;
    private volatile int maxKept = Integer.MAX_VALUE;

    /** @param pause the delay between commands */
    public OperatorWriteSimulator(List<Path> directories, Duration pause) {
        this(directories, pause, null);
    }

    /** @param history records every write and read, unless it is null */
    public OperatorWriteSimulator(List<Path> directories, Duration pause, @Nullable HistoryFile history) {
        this.history = history;
        this.directories = directories;
        this.pause = pause;
        thread.setDaemon(true);
    }

    /** Makes the operator delete the oldest call bridges, so that a long run does not fill the state. */
    public void keepAtMost(int bridges) {
        maxKept = bridges;
    }

    public void start() {
        thread.start();
    }

    public void stop() throws InterruptedException {
        stopped = true;
        thread.join(TimeUnit.SECONDS.toMillis(20));
    }

    private void write() {
        for (int number = 1; !stopped; number++) {
            String name = PREFIX + number;
            attempted.add(name);
            Path directory = directories.get(number % directories.size());
            note(directory, EventType.WRITES, Integer.toString(number));
            try {
                if (NodeConsoleSocketClient.execute(directory, "callbridge", "add", name)
                        .success()) {
                    acknowledged.add(name);
                    note(directory, EventType.WROTE, Integer.toString(number));
                    deleteSurplus(directory);
                }
            } catch (IOException noNodeThere) {
                // The node was killed, so the write is not acknowledged.
            }
            if (history != null && number % WRITES_PER_READ == 0) {
                read(directories.get((number + 1) % directories.size()));
            }
            LockSupport.parkNanos(pause.toNanos());
        }
    }

    private void deleteSurplus(Path directory) throws IOException {
        while (attempted.size() > maxKept) {
            String oldest = attempted.remove();
            acknowledged.remove(oldest);
            NodeConsoleSocketClient.execute(directory, "callbridge", "del", oldest);
        }
    }

    private void note(Path directory, EventType what, String word) {
        if (history != null) {
            history.write("operator", "node" + (directories.indexOf(directory) + 1), what, word);
        }
    }

    /**
     * Lists the call bridges on a node and records their numbers in the history, unless the node reports that its state
     * may be stale.
     */
    private void read(Path directory) {
        try {
            NodeConsoleSocketClient.Answer list = NodeConsoleSocketClient.execute(directory, "callbridge", "list");
            // Record the list only if the output has no warning that the node's state may be stale. Older releases word
            // that warning differently, so both texts are checked.
            if (list.success()
                    && !list.text().contains("showing its last known state")
                    && !list.text().contains("this is what it knew last")) {
                List<Integer> numbers = new ArrayList<>();
                Matcher names = NAME.matcher(list.text());
                while (names.find()) {
                    numbers.add(Integer.valueOf(names.group(1)));
                }
                note(directory, EventType.READS, NumberRangeSet.of(numbers).toString());
            }
        } catch (IOException dead) {
            // Skip this read, because the node is down. The next read uses another node.
        }
    }

    /** Records in the history which call bridges each node lists. Call this only after the writes have stopped. */
    public void readAll() {
        directories.forEach(this::read);
    }

    public int count() {
        return acknowledged.size();
    }

    /** Returns the number of acknowledged writes that are missing, summed over all running nodes. */
    public int lost() {
        int lost = 0;
        for (Path directory : directories) {
            try {
                Set<String> known = NodeConsoleSocketClient.execute(directory, "callbridge", "list")
                        .text()
                        .lines()
                        .map(line -> line.substring(line.indexOf(':') + 1).strip())
                        .collect(Collectors.toSet());
                lost += (int) acknowledged.stream()
                        .filter(name -> !known.contains(name))
                        .count();
            } catch (IOException dead) {
                // Skip a node that is down. It is checked once it has restarted.
            }
        }
        return lost;
    }

    /**
     * Checks whether the running nodes have the same replicated state, by comparing their fingerprints (hashes of that
     * state). Returns the number of distinct fingerprints minus one, so 0 means that all nodes agree. Returns -1 if the
     * nodes are at different log indexes and cannot be compared.
     */
    public int differences() {
        List<String> fingerprints = new ArrayList<>();
        for (Path directory : directories) {
            try {
                fingerprints.add(NodeConsoleSocketClient.execute(directory, "cluster", "fingerprint")
                        .text());
            } catch (IOException dead) {
                // Skip a node that is down. It is checked once it has restarted.
            }
        }
        boolean sameIndex = fingerprints.stream()
                        .map(text -> text.lines().findFirst())
                        .distinct()
                        .count()
                == 1;
        return sameIndex ? (int) fingerprints.stream().distinct().count() - 1 : -1;
    }

    /** Deletes the call bridges that were added. */
    void clean() {
        for (String name : attempted) {
            for (Path directory : directories) {
                try {
                    NodeConsoleSocketClient.execute(directory, "callbridge", "del", name);
                    break;
                } catch (IOException dead) {
                    // Try the next node.
                }
            }
        }
    }
}
