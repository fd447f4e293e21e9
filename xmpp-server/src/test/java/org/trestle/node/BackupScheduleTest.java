package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.trestle.operations.backup.BackupTerminal.assertContains;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.admin.alarm.Alarm;
import org.trestle.auth.accounts.DeletedAccountTombstones;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.feature.support.InMemoryMembers;
import org.trestle.operations.backup.BackupCreator;
import org.trestle.operations.backup.BackupTerminal;
import org.trestle.operations.backup.schedule.BackupAgeAlarm;
import org.trestle.operations.backup.schedule.BackupScheduleCommands;
import org.trestle.operations.backup.schedule.BackupScheduler;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.query.StringRowJsonCodec;

/** Scheduled backups of two members that share a directory, with a clock that the test advances. */
@Tag("slow")
final class BackupScheduleTest {
    private final InMemoryMembers members = new InMemoryMembers();
    private final BackupTerminal terminal = new BackupTerminal();
    private final MemoryBackupSection section = new MemoryBackupSection();
    private final List<InMemoryMembers.Member> nodes = List.of(members.add(), members.add());
    private final List<BackupScheduleCommands> subsystems = new ArrayList<>();
    private final List<ExecutorService> executors = new ArrayList<>();
    private Path directory;
    private FakeNode source;

    @BeforeEach
    void start(@TempDir Path data) throws IOException {
        directory = Files.createDirectory(data.resolve("backups"));
        source = new FakeNode(data);
        BackupCreator creator = source.backups();
        creator.add(section);
        section.notes.put("owner", "note");
        for (InMemoryMembers.Member member : nodes) {
            ExecutorService executor = BoundedExecutors.create("scheduled-backup", 1, 64);
            BackupScheduleCommands subsystem = new BackupScheduleCommands(
                    new BackupScheduler(new BackupScheduler.Dependencies(
                            member,
                            "node" + (subsystems.size() + 1),
                            data,
                            creator,
                            location -> {
                                throw new IOException("this test has no bucket");
                            },
                            member.clock,
                            executor,
                            new SimpleMeterRegistry())),
                    Runnable::run);
            subsystem.start();
            subsystems.add(subsystem);
            executors.add(executor);
        }
        run(0, "backup schedule set " + directory + " --every 1h --keep 2");
        pass(Duration.ofSeconds(5));
    }

    @AfterEach
    void stop() {
        subsystems.forEach(BackupScheduleCommands::close);
    }

    private String run(int exit, String line) throws IOException {
        return terminal.run(
                new CommandDispatcher(CommandDefinition.bind(BackupScheduleCommands.definitions(), subsystems.get(1))),
                exit,
                line);
    }

    /** Advances the clock, and waits for the backup that is then due. */
    private void pass(Duration time) {
        members.advance(time);
        executors.forEach(
                executor -> CompletableFuture.runAsync(() -> {}, executor).join());
    }

    /** Returns the times of day in the names of the backups, and the names of other files. */
    private List<String> files() throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> file.getFileName()
                            .toString()
                            .replaceFirst("trestle-[0-9a-f]{8}-20260101-(\\d{4})\\d\\d\\.bak", "$1"))
                    .sorted()
                    .toList();
        }
    }

    private List<Alarm> alarms() {
        return new BackupAgeAlarm(nodes.get(0).tables(), members::now).now();
    }

    @Test
    void theNewestBackupsAreKeptAcrossAChangeOfLeader() throws IOException {
        String foreign = "trestle-12345678-20200101-000000.bak";
        Files.createFile(directory.resolve(foreign));
        pass(Duration.ofMinutes(30));
        assertEquals(List.of("0000", foreign), files());
        pass(Duration.ofMinutes(30));
        nodes.get(0).up = false;
        pass(Duration.ofHours(1));

        assertEquals(List.of("0100", "0200", foreign), files());
        assertContains("\"made\":\"2026-01-01T02:00:05Z\",\"node\":\"node2\"", run(0, "backup schedule --json"));
        assertContains("permanently delete 1 older backup", run(1, "backup schedule set " + directory + " --keep 1"));
    }

    @Test
    void incompleteBackupsRaiseTheAlarmAndDoNotDisplaceTheCompleteOne() throws IOException {
        section.unreadable = List.of("a file");
        pass(Duration.ofHours(1));
        assertEquals(List.of(), alarms());
        pass(Duration.ofHours(1));
        pass(Duration.ofHours(1));
        assertEquals(List.of("0000", "0200", "0300"), files());
        assertContains("lacks 1 item, such as a file", alarms().get(0).description());

        section.unreadable = List.of();
        pass(Duration.ofHours(1));
        assertEquals(List.of("0300", "0400"), files());
        assertEquals(List.of(), alarms());
    }

    @Test
    void noBackupIsDeletedDuringAnUnfinishedRollback() throws IOException {
        String ann = "ann@example.com";
        CommandDispatcher commands = source.commands();
        terminal.run(commands, 0, "xmpp domain example.com");
        source.accounts().add(ann, "a password", false).toCompletableFuture().join();
        section.notes.put(ann, "of Ann");
        terminal.run(commands, 0, "backup snapshot night");
        pass(Duration.ofHours(1));
        source.accounts().del(ann).toCompletableFuture().join();
        new DeletedAccountTombstones(source.tables)
                .cleanAll()
                .toCompletableFuture()
                .join();
        section.interruptAt = ann;
        assertThrows(IOException.class, () -> terminal.run(commands, 0, "backup rollback night --force"));

        pass(Duration.ofHours(1));
        assertEquals(List.of("0000", "0100", "0200"), files());
        terminal.run(commands, 0, "backup rollback night --force");
        pass(Duration.ofHours(1));
        assertEquals(List.of("0200", "0300"), files());
    }

    @Test
    void aFailedBackupIsRetriedBeforeTheNextIsDue() throws IOException {
        Path moved = Files.move(directory, directory.resolveSibling("moved"));
        pass(Duration.ofHours(1));
        assertContains(
                "node1 could not back up to " + directory + ": there is no such directory", run(0, "backup schedule"));
        assertContains(" cannot write to " + directory, run(1, "backup schedule set " + directory));

        Files.move(moved, directory);
        pass(Duration.ofMinutes(15));
        assertEquals(List.of("0000", "0115"), files());

        run(0, "backup schedule off");
        pass(Duration.ofHours(5));
        assertEquals(List.of("0000", "0115"), files());
        assertEquals(List.of(), alarms());
    }

    /** Makes the first member answer as if it had a directory of its own, which has every file or none. */
    private void giveFirstNodeItsOwnDisk(String answer) {
        nodes.get(0)
                .rpc()
                .register(
                        "backup-file",
                        file -> CompletableFuture.completedFuture(StringRowJsonCodec.encode(List.of(List.of(answer)))));
    }

    private void deleteBackups() throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.toList()) {
                Files.delete(file);
            }
        }
    }

    private List<String> missingAlarms() {
        return subsystems.get(1).now().stream().map(Alarm::description).toList();
    }

    @Test
    void aDirectoryThatIsNotSharedGetsAWarning() throws Exception {
        assertFalse(run(0, "backup schedule set " + directory).contains("WARNING"));
        assertFalse(run(0, "backup schedule").contains("Warning"));
        assertEquals(List.of(), subsystems.get(1).findings());

        giveFirstNodeItsOwnDisk("absent");

        String warning = directory + " is not shared";
        assertContains("WARNING: " + warning, run(0, "backup schedule set " + directory));
        assertContains(warning, run(0, "backup schedule --json"));
        assertContains(warning, subsystems.get(1).findings().get(0).description());
        assertEquals(List.of(), missingAlarms());
        assertEquals(List.of("0000"), files(), "no probe remains");
    }

    @Test
    void theAlarmLastsFromTheLossOfTheLatestBackupUntilTheNextOne() throws IOException {
        pass(Duration.ofMinutes(1));
        assertEquals(List.of(), missingAlarms());

        deleteBackups();
        pass(Duration.ofMinutes(1));

        assertContains("is missing from " + directory, missingAlarms().get(0));
        String status = run(0, "backup schedule");
        assertContains("is missing from " + directory, status);
        assertFalse(status.contains("Latest complete"), status);
        run(0, "backup schedule run");
        assertEquals(List.of(), missingAlarms());
    }

    @Test
    void aBackupIsLostWithTheOnlyMachineThatHasIt() throws IOException {
        deleteBackups();
        giveFirstNodeItsOwnDisk("present");
        pass(Duration.ofMinutes(1));
        assertEquals(List.of(), missingAlarms());

        nodes.get(0).up = false;
        pass(Duration.ofMinutes(1));

        assertContains(nodes.get(0).self() + " did not respond", missingAlarms().get(0));
    }

    @Test
    void aNewDestinationIsNotSearchedForTheBackupsOfThePreviousOne() throws IOException {
        run(0, "backup schedule set " + Files.createDirectory(directory.resolveSibling("other")));

        assertFalse(run(0, "backup schedule").contains("missing"));
    }

    @Test
    void oneErrorNamesTheCauseAndEveryNode() throws IOException {
        Path file = Files.createFile(directory.resolveSibling("file"));

        assertContains(
                nodes.get(0).self() + ", " + nodes.get(1).self() + " cannot write to " + file
                        + ": it is not a directory",
                run(1, "backup schedule set " + file));
    }

    @Test
    void backupsContinueAfterTheClockHasJumpedAndReturned() throws IOException {
        nodes.get(0).clock.setOffset(Duration.ofDays(365));
        pass(Duration.ofMinutes(10));
        nodes.get(0).clock.setOffset(Duration.ZERO);
        pass(Duration.ofMinutes(50));
        pass(Duration.ofHours(1));

        List<String> files = files();
        assertEquals(List.of("0100", "0200"), files.stream().limit(2).toList());
        assertContains("-20270101-", files.get(2));
    }

    @Test
    void returningToADestinationWithMoreBackupsNeedsForce() throws IOException {
        pass(Duration.ofHours(1));
        run(0, "backup schedule set " + Files.createDirectory(directory.resolveSibling("other")) + " --keep 1");

        assertContains("permanently delete 1 older backup", run(1, "backup schedule set " + directory + " --keep 1"));
    }
}
