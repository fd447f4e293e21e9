package org.trestle.operations.diagnostics;

import java.util.List;
import org.trestle.admin.capability.Capability;
import org.trestle.operations.diagnostics.alarms.ClusterAlarms;
import org.trestle.operations.diagnostics.alarms.HostAlarms;
import org.trestle.operations.diagnostics.doctor.AddressChecks;
import org.trestle.operations.diagnostics.starvation.StarvationMonitor;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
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
            .alarmCheckedByDoctor(
                    AddressChecks.ADDRESS_UNUSABLE,
                    Layer.ADDRESS,
                    "The host lacks an address that other hosts can reach or that a service should listen on, or the relay's public name does not resolve.")
            .alarmCheckedByDoctor(
                    HostAlarms.DISK_FULL,
                    Layer.MACHINE,
                    "The disk that holds a node's data directory is full or nearly full.")
            .alarm(
                    ClusterAlarms.DISK_STALLED,
                    Layer.MACHINE,
                    "A disk of a node makes no progress. The node leaves leadership and its clients to the other nodes if it can.")
            .alarm(
                    ClusterAlarms.THREAD_STUCK,
                    Layer.MACHINE,
                    "An event loop or a thread of the Raft log makes no progress. The node leaves leadership and its clients to the other nodes if it can.")
            .alarmCheckedByDoctor(
                    HostAlarms.DESCRIPTORS_USED,
                    Layer.MACHINE,
                    "A node is close to its file descriptor limit and will soon be unable to accept connections.")
            .alarm(
                    StarvationMonitor.HOST_STARVED,
                    Layer.MACHINE,
                    "Other programs, the hypervisor or a limit withhold processor time, memory or disk time from a node. It replaces that node's alarm `overloaded`.")
            .build();

    private HostCapability() {}

    public record Parts(List<Subsystem> checks) {}
}
