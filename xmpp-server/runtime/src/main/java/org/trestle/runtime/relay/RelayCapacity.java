package org.trestle.runtime.relay;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import org.trestle.turn.net.NetLimits;
import org.trestle.turn.net.RelayFileBudget;

/**
 * The configured limits of a relay, reduced to what the heap and the open files of its process allow.
 *
 * @param processFiles the process's limit of open files
 * @param quota the configured number of allocations
 */
public record RelayCapacity(long processFiles, int quota, NetLimits limits) {
    public static final String REMEDY = "raise the limit of open files (LimitNOFILE=524288 in the systemd unit, or"
            + " \"ulimit -n 524288\" before the start) and restart the program";

    /** The files that a process needs without any client, mostly for its libraries. */
    private static final int IDLE_FILES = 256;

    /** The files of the event loops, listening sockets and cluster links that exist for each processor. */
    private static final int FILES_PER_PROCESSOR = 16;

    private static final int MIN_FILES = 32;

    /** Returns the capacity in a node or an edge, where the relay leaves half of the files to XMPP and Raft. */
    public static RelayCapacity besideOtherServices(TurnConfig config) {
        return inThisProcess(config, false);
    }

    public static RelayCapacity standalone(TurnConfig config) {
        return inThisProcess(config, true);
    }

    private static RelayCapacity inThisProcess(TurnConfig config, boolean isAlone) {
        // Java raises its soft limit to the hard one when it starts.
        long limit = ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
                ? unix.getMaxFileDescriptorCount()
                : Integer.MAX_VALUE;
        int files = share(limit, Runtime.getRuntime().availableProcessors(), isAlone);
        return new RelayCapacity(
                limit,
                config.quotas().allocations(),
                RelayHeapLimit.limits(config).withFiles(files));
    }

    /** Returns the number of files that the relay may open for its clients. */
    static int share(long processFiles, int processors, boolean isAlone) {
        long free = processFiles - IDLE_FILES - (long) FILES_PER_PROCESSOR * processors;
        return Math.clamp(isAlone ? free : free / 2, MIN_FILES, Integer.MAX_VALUE);
    }

    /** Returns the maximum number of allocations. One whose client uses TCP or TLS needs a second file. */
    public int allocations() {
        return Math.min(quota, RelayFileBudget.maxPorts(limits.maxFiles()));
    }

    /** Returns whether the open files do not suffice for the configured quota. */
    public boolean lacksFiles() {
        return allocations() < quota;
    }

    /** Returns the percentage of the files for relayed ports that is in use. */
    int load(int openFiles) {
        return (int) Math.min(100, 100L * openFiles / RelayFileBudget.maxPorts(limits.maxFiles()));
    }

    /** Describes the capacity for an operator. */
    public String text() {
        return "the TURN relay has room for " + allocations() + " allocations"
                + (lacksFiles() ? " instead of the " + quota + " of trestle.turn.quotas.allocations," : "")
                + " and " + limits.maxConnections() + " connections; it may use " + limits.maxFiles()
                + " of the process's "
                + processFiles + " open files";
    }
}
