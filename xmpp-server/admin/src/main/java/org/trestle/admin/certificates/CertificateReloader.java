package org.trestle.admin.certificates;

import io.micrometer.core.instrument.MeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.time.Timers;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.pki.FileChangeDetector;
import org.trestle.runtime.settings.LocalNodeSettings;
import org.trestle.runtime.settings.LocalNodeSettingsManager;

/**
 * Reloads certificates when their files change, when the time is corrected, and once a day. The daily run regenerates a self-signed certificate
 * before it expires, and reminds the operator to renew any other certificate.
 */
public final class CertificateReloader implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(CertificateReloader.class);
    private static final Duration MIN_TIME_STEP = Duration.ofMinutes(1);

    private final List<NodeConfig.Tls> configured;
    private final BackgroundTaskHealth monitor;
    private final LocalNodeSettingsManager changes;
    private final Runnable renew;
    private final FileChangeDetector watch;
    private final Timers timers;

    /** The time at which the monotonic clock was zero, which changes only if the time steps. Confined to {@link #thread}. */
    private Instant epoch;

    /** A dedicated thread, because a file may be on an unresponsive disk. */
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().name("certificates").daemon().factory());

    /**
     * Creates a reloader that calls {@code renew} to reload all certificates. The call runs on the thread of
     * {@link LocalNodeSettingsManager}.
     */
    public CertificateReloader(
            List<NodeConfig.Tls> configured,
            LocalNodeSettingsManager changes,
            Runnable renew,
            Timers timers,
            MeterRegistry registry) {
        this.monitor = new BackgroundTaskHealth("certificate-file-watch", registry);
        this.configured = configured;
        this.changes = changes;
        this.renew = renew;
        this.timers = timers;
        this.epoch = timers.now().minusNanos(timers.nanos());
        this.watch = new FileChangeDetector(this::files);
    }

    public void start() {
        long interval = FileChangeDetector.POLL_INTERVAL.toMillis();
        thread.scheduleWithFixedDelay(this::poll, interval, interval, TimeUnit.MILLISECONDS);
        thread.scheduleWithFixedDelay(() -> changes.submit(renew), 1, 1, TimeUnit.DAYS);
    }

    void poll() {
        try {
            boolean stepped = hasTimeStepped();
            if (watch.changed() || stepped) {
                changes.submit(renew);
            }
            monitor.succeeded();
        } catch (RuntimeException failure) {
            monitor.failed(failure); // Rethrowing the exception would cancel the periodic file check.
        }
    }

    /** A self-signed certificate that was created while the clock was ahead is not yet valid afterwards, and must be replaced. */
    private boolean hasTimeStepped() {
        Instant current = timers.now().minusNanos(timers.nanos());
        if (Duration.between(epoch, current).abs().compareTo(MIN_TIME_STEP) < 0) {
            return false;
        }
        epoch = current;
        return true;
    }

    /** Reloads the certificates even if no file has changed. Thread-safe. */
    public void reloadNow() {
        changes.submit(() -> {
            renew.run();
            log.info("certificate files reloaded");
        });
    }

    private Collection<Path> files() {
        List<Path> files = new ArrayList<>();
        configured.forEach(tls -> files.addAll(tls.files()));
        LocalNodeSettings state = changes.current();
        Stream.of(state.certificate(), state.turn().certificate())
                .filter(Objects::nonNull)
                .flatMap(installed -> installed.sources().stream())
                .map(Path::of)
                .forEach(files::add);
        state.domainFiles().values().forEach(each -> each.stream().map(Path::of).forEach(files::add));
        return files;
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
