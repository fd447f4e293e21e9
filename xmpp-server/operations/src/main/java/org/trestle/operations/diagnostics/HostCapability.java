package org.trestle.operations.diagnostics;

import java.util.List;
import org.trestle.admin.capability.Capability;
import org.trestle.runtime.console.Subsystem;

/** Declares the checks of a node's host and process. */
public final class HostCapability {
    public static final Capability<Parts> DECLARATION = Capability.builder(Parts.class)
            .install((node, parts) -> parts.checks().forEach(node.hooks()::add))
            .metric("data.disk.free.bytes", "Usable space on the disk of the data directory.")
            .metric(
                    "host.starved",
                    "1 while the host withholds processor time, memory or disk time from the node, and otherwise 0. The alarm `hostStarved` follows if that lasts.")
            .metric("jvm.gc.seconds", "Time spent in garbage collection, by `gc`.")
            .metric("jvm.threads.current", "Live threads.")
            .metric(
                    "loop.turns",
                    "Turns on the event loops. A connection waits for one when its payer has used its slice.")
            .metric("process.cpu.seconds", "Processor time that the process has used.")
            .metric("process.max.fds", "Limit on open file descriptors.")
            .metric("process.open.fds", "Open file descriptors.")
            .metric("process.resident.memory.bytes", "Resident memory of the process.")
            .metric(
                    "process.waiting.threads",
                    "Average number of threads that waited for a processor in the last few seconds.")
            .build();

    private HostCapability() {}

    public record Parts(List<Subsystem> checks) {}
}
