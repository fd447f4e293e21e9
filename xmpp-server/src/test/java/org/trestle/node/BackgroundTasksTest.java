package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.admin.alarm.Alarm;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.time.SimTimers;
import org.trestle.cluster.api.NodeId;
import org.trestle.operations.diagnostics.alarms.BackgroundTaskAlarms;
import org.trestle.operations.diagnostics.journal.Journal;
import org.trestle.runtime.process.UncaughtExceptions;
import org.trestle.runtime.settings.LocalNodeSettings;
import org.trestle.runtime.settings.LocalNodeSettingsManager;
import org.trestle.runtime.shell.ConsoleException;

/** Failures that no operator is waiting for raise an alarm. */
final class BackgroundTasksTest {
    private final MeterRegistry registry = new SimpleMeterRegistry();

    private List<String> failing() {
        return new BackgroundTaskAlarms("node", registry)
                .now().stream().map(Alarm::about).toList();
    }

    @Test
    void uncaughtException() throws Exception {
        UncaughtExceptions handler = new UncaughtExceptions(new BackgroundTaskHealth("threads", registry));
        try (handler) {
            Thread thread = new Thread(() -> {
                throw new IllegalStateException("expected by this test");
            });
            thread.start();
            thread.join();
        }
        assertEquals(List.of("node/threads"), failing());
    }

    @Test
    void unattendedChange(@TempDir Path data) throws Exception {
        try (LocalNodeSettingsManager changes =
                new LocalNodeSettingsManager(data, LocalNodeSettings.read(data), folder -> {}, registry)) {
            changes.runMonitored("renewal", () -> {
                throw new ConsoleException("the disk is full");
            });
            assertEquals(List.of("node/renewal"), failing());
            changes.runMonitored("renewal", () -> {});
            assertEquals(List.of(), failing());
        }
    }

    @Test
    void journalThatCannotBeWritten(@TempDir Path data) throws Exception {
        FakeNode node = new FakeNode(data);
        Path missing = data.resolve("missing");
        Files.writeString(missing, "a file in place of the directory");
        Journal journal = new Journal(missing, node.cluster(), NodeId::value, new SimTimers(), Runnable::run, registry);
        journal.close();
        assertEquals(List.of("node/journal"), failing());
    }
}
