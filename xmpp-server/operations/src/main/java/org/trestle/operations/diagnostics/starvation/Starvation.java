package org.trestle.operations.diagnostics.starvation;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A resource that the host withholds. A node's own traffic also makes its threads wait for the processors and the disk, so
 * those waits count only while the node gets a small part of the resource.
 */
record Starvation(String description, String remedy) {
    private static final double MIN_THROTTLED_SHARE = 0.5;
    private static final double MIN_STOLEN_SHARE = 0.25;
    private static final double MIN_STOLEN_PROCESSORS = 0.2;
    private static final double MIN_MEMORY_PRESSURE = 0.2;
    private static final double MIN_DISK_PRESSURE = 0.5;
    private static final double MAX_OWN_DISK_SHARE = 0.05;
    private static final double MIN_WAITING_THREADS = 1;
    private static final double MIN_WAITING_PER_RUNNING = 5;
    private static final double MAX_OWN_PROCESSOR_SHARE = 0.15;

    /** Returns null if the process is not starved. A cause is checked before the waits that follow from it. */
    static @Nullable Starvation find(HostUsage usage) {
        if (usage.throttledShare() >= MIN_THROTTLED_SHARE) {
            return new Starvation(
                    "a CPU limit stops the node in " + percent(usage.throttledShare()) + " of the scheduling periods",
                    "raise or remove the limit: CPUQuota in systemd, --cpus in Docker, or limits.cpu in Kubernetes");
        }
        double stolenShare = usage.stolen() / (usage.stolen() + usage.hostRunning());
        if (usage.stolen() >= MIN_STOLEN_PROCESSORS && stolenShare >= MIN_STOLEN_SHARE) {
            return new Starvation(
                    "the hypervisor withholds " + percent(stolenShare) + " of the processor time (steal time)",
                    "reserve processors for this virtual machine, or choose a type that needs no CPU credits");
        }
        if (usage.memoryPressure() >= MIN_MEMORY_PRESSURE) {
            return new Starvation(
                    "threads wait for memory " + percent(usage.memoryPressure()) + " of the time",
                    "add memory, raise the memory limit of the service or container, or move other programs away");
        }
        double ownShare = usage.running() / usage.processors();
        if (usage.waiting() >= Math.max(MIN_WAITING_THREADS, MIN_WAITING_PER_RUNNING * usage.running())
                && ownShare < MAX_OWN_PROCESSOR_SHARE) {
            return new Starvation(
                    "other programs leave the node " + percent(ownShare) + " of the processors, so its threads spend "
                            + percent(usage.waiting() / (usage.waiting() + usage.running()))
                            + " of their working time waiting for one",
                    "move those programs away, or raise the node's CPU weight as the manual's page 'Share a machine' describes");
        }
        if (usage.diskPressure() >= MIN_DISK_PRESSURE && usage.ownDiskShare() < MAX_OWN_DISK_SHARE) {
            return new Starvation(
                    "threads wait for a disk " + percent(usage.diskPressure())
                            + " of the time, and other programs cause " + percent(1 - usage.ownDiskShare())
                            + " of the disk traffic",
                    "give the node its own disk, or limit the disk bandwidth of those programs");
        }
        return null;
    }

    private static String percent(double share) {
        return String.format(Locale.ROOT, "%.0f%%", 100 * Math.min(1, share));
    }
}
