package org.trestle.admin.certificates;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.base.time.SimTimers;
import org.trestle.base.time.Timers;
import org.trestle.runtime.settings.LocalNodeSettings;
import org.trestle.runtime.settings.LocalNodeSettingsManager;

final class CertificateReloaderTest {
    private final SimTimers machine = new SimTimers();
    private Duration offset = Duration.ofHours(2);

    private final Timers timers = new Timers() {
        @Override
        public long nanos() {
            return machine.nanos();
        }

        @Override
        public Instant now() {
            return machine.now().plus(offset);
        }

        @Override
        public Timer after(Duration delay, Runnable task) {
            return machine.after(delay, task);
        }
    };

    @Test
    void reloadsOnceWhenTheTimeIsCorrected(@TempDir Path data) throws Exception {
        MeterRegistry registry = new SimpleMeterRegistry();
        AtomicInteger reloads = new AtomicInteger();
        try (LocalNodeSettingsManager changes =
                        new LocalNodeSettingsManager(data, LocalNodeSettings.NEW, folders -> {}, registry);
                CertificateReloader reloader =
                        new CertificateReloader(List.of(), changes, reloads::incrementAndGet, timers, registry)) {
            machine.advance(Duration.ofHours(1));
            reloader.poll();
            changes.runAndWait(() -> assertEquals(0, reloads.get()));
            offset = Duration.ZERO;
            reloader.poll();
            reloader.poll();
            changes.runAndWait(() -> {});
            assertEquals(1, reloads.get());
        }
    }
}
