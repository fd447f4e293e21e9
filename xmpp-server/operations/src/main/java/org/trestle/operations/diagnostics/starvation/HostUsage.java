package org.trestle.operations.diagnostics.starvation;

/**
 * What this process got from its host in an interval. Times are in seconds per second. A value that the kernel does not
 * report is NaN, which reaches no threshold.
 *
 * @param processors the number of processors that this process may use
 * @param running the processor time of all its threads
 * @param waiting the time that its threads spent in the run queues
 * @param hostRunning the processor time of the whole machine
 * @param stolen the time for which the machine's processors waited for the hypervisor
 * @param throttledShare the share of the scheduling periods in which a cgroup's CPU limit stopped this process
 * @param memoryPressure the time for which a thread of this cgroup waited for memory
 * @param diskPressure the time for which a thread of this cgroup waited for a disk
 * @param ownDiskShare this process's share of the bytes that the machine's disks transferred
 */
record HostUsage(
        int processors,
        double running,
        double waiting,
        double hostRunning,
        double stolen,
        double throttledShare,
        double memoryPressure,
        double diskPressure,
        double ownDiskShare) {}
