package org.trestle.node;

import io.micrometer.core.instrument.MeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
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
import org.trestle.cluster.budget.BackgroundTaskHealth;
import org.trestle.node.config.NodeConfig;
import org.trestle.node.pki.FileChangeDetector;
import org.trestle.node.settings.LocalNodeSettings;
import org.trestle.node.settings.LocalNodeSettingsManager;
import org.trestle.node.shell.Utf8Input;

/**
 * Reloads certificates when their files change, and once a day. The daily run regenerates a self-signed certificate
 * before it expires, and reminds the operator to renew any other certificate.
 */
final class CertificateReloader implements AutoCloseable {
    /** The interval between checks of the files. A check takes a few microseconds. */
    static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

    private static final Logger log = LoggerFactory.getLogger(CertificateReloader.class);

    private final NodeOptions options;
    private final BackgroundTaskHealth monitor;
    private final LocalNodeSettingsManager changes;
    private final Runnable renew;
    private final FileChangeDetector watch;

    /** A dedicated thread, because a file may be on an unresponsive disk. */
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread newThread = new Thread(task, "certificates");
        newThread.setDaemon(true);
        return newThread;
    });

    /**
     * Creates a reloader that calls {@code renew} to reload all certificates. The call runs on the thread of
     * {@link LocalNodeSettingsManager}.
     */
    CertificateReloader(NodeOptions options, LocalNodeSettingsManager changes, Runnable renew, MeterRegistry registry) {
        this.monitor = new BackgroundTaskHealth("certificate-file-watch", registry);
        this.options = options;
        this.changes = changes;
        this.renew = renew;
        this.watch = new FileChangeDetector(this::files);
    }

    void start() {
        thread.scheduleWithFixedDelay(
                this::poll, POLL_INTERVAL.toMillis(), POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
        thread.scheduleWithFixedDelay(() -> changes.submit(renew), 1, 1, TimeUnit.DAYS);
    }

    private void poll() {
        try {
            if (watch.changed()) {
                changes.submit(renew);
            }
            monitor.succeeded();
        } catch (RuntimeException failure) {
            monitor.failed(failure); // Rethrowing the exception would cancel the periodic file check.
        }
    }

    /** Reloads the certificates even if no file has changed. Thread-safe. */
    void reloadNow() {
        changes.submit(() -> {
            renew.run();
            log.info("certificate files reloaded");
        });
    }

    private Collection<Path> files() {
        List<Path> files = new ArrayList<>();
        files.addAll(files(options.node().tls()));
        files.addAll(files(options.turn().tls()));
        LocalNodeSettings state = changes.current();
        Stream.of(state.certificate(), state.turn().certificate())
                .filter(Objects::nonNull)
                .flatMap(installed -> installed.sources().stream())
                .map(Utf8Input::path)
                .forEach(files::add);
        state.domainFiles()
                .values()
                .forEach(each -> each.stream().map(Utf8Input::path).forEach(files::add));
        return files;
    }

    /** Returns the key, certificate and bundle files that are configured. */
    static List<Path> files(NodeConfig.Tls tls) {
        return Stream.of(tls.key(), tls.certificate(), tls.bundle())
                .filter(Objects::nonNull)
                .toList();
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
