package org.trestle.operations.diagnostics.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import java.io.IOException;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import org.trestle.operations.diagnostics.doctor.HostResources;

/**
 * Publishes the resource use of the JVM and the process, under the names that Prometheus's own clients use. Micrometer's
 * binders for processors and files are not used, because "promtool check metrics" rejects their names.
 */
public final class ProcessMetrics implements MetricsScraper.Source {
    private static final Path STATUS = Path.of("/proc/self/status");
    private static final double MILLIS_PER_SECOND = 1000;
    private static final long BYTES_PER_KIB = 1024;

    private final Path data;
    private final MeterRegistry registry;
    private volatile HostResources host;
    private boolean registered;

    /** @param data the data directory */
    public ProcessMetrics(Path data, MeterRegistry registry) {
        this.data = data;
        this.registry = registry;
        this.host = new HostResources(data, -1, -1, -1);
    }

    @Override
    public void update() {
        host = HostResources.now(data);
        if (!registered) {
            registered = true;
            registerJvm();
            registerProcess();
        }
    }

    private void registerJvm() {
        new JvmMemoryMetrics().bindTo(registry);
        Gauge.builder("jvm.threads.current", ManagementFactory.getThreadMXBean()::getThreadCount)
                .register(registry);
        for (GarbageCollectorMXBean collector : ManagementFactory.getGarbageCollectorMXBeans()) {
            FunctionCounter.builder("jvm.gc.seconds", collector, gc -> gc.getCollectionTime() / MILLIS_PER_SECOND)
                    .tag("gc", collector.getName())
                    .register(registry);
        }
    }

    private void registerProcess() {
        new UptimeMetrics().bindTo(registry);
        FunctionCounter.builder("process.cpu.seconds", this, self -> cpuSeconds())
                .register(registry);
        Gauge.builder("process.resident.memory.bytes", ProcessMetrics::residentBytes)
                .register(registry);
        Gauge.builder("process.open.fds", () -> known(host.open())).register(registry);
        Gauge.builder("process.max.fds", () -> known(host.maxDescriptors())).register(registry);
        Gauge.builder("data.disk.free.bytes", () -> known(host.free())).register(registry);
    }

    private static double known(long value) {
        return value < 0 ? Double.NaN : value;
    }

    private static double cpuSeconds() {
        return ProcessHandle.current()
                .info()
                .totalCpuDuration()
                .map(time -> time.toMillis() / MILLIS_PER_SECOND)
                .orElse(0.0);
    }

    private static double residentBytes() {
        try {
            return Files.readAllLines(STATUS).stream()
                    .filter(line -> line.startsWith("VmRSS:"))
                    .mapToDouble(line -> Long.parseLong(line.replaceAll("\\D", "")) * (double) BYTES_PER_KIB)
                    .findFirst()
                    .orElse(Double.NaN);
        } catch (IOException unreadable) {
            return Double.NaN;
        }
    }
}
