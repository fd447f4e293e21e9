package org.trestle.migration;

import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.imports.ImportedPepNode;
import org.trestle.feature.imports.MessageElementConverter;
import org.trestle.feature.imports.MigratedRecordType;
import org.trestle.feature.imports.MigrationDependencies;
import org.trestle.feature.imports.MigrationReport;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.xml.Element;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;

/** Groups records by account in a bounded buffer, and then writes many accounts at a time so that their commits share disk flushes. */
final class AccountRecordBuffer implements AutoCloseable {
    /** A writer spends its time waiting for a read and two commits, so this number limits the accounts per second. */
    private static final int WRITERS = 128;

    /**
     * The maximum amount of buffered XML, in characters. As much again is being written meanwhile, and the parsed form takes several times as
     * much memory.
     */
    private static final int MAX_CHARS = 1 << 20;

    private final MigrationReport report;
    private final boolean dryRun;
    private final ExecutorService writers = MigrationDependencies.pool(WRITERS);
    private final AccountRecordWriter.Targets targets;
    private final Map<BareJid, List<AccountRecord>> buffered = new LinkedHashMap<>();
    private final List<CompletableFuture<Void>> writes = new ArrayList<>();
    private int chars;

    AccountRecordBuffer(MigrationDependencies services, MigrationReport report, boolean dryRun) {
        this.report = report;
        this.dryRun = dryRun;
        this.targets = new AccountRecordWriter.Targets(
                services.store(),
                services.rosters(),
                services.blockLists(),
                services.offlineMessages(),
                services.archivePreferences(),
                services.content(MigrationDependencies.pool(2)),
                ConcurrentHashMap.newKeySet());
    }

    void add(
            BareJid account,
            MigratedRecordType kind,
            Element content,
            @Nullable ImportedPepNode node,
            String id,
            Instant time)
            throws ConsoleException {
        String identity = String.join(
                "\0", kind.name(), MessageElementConverter.checkedXml(content), identity(node), id, time.toString());
        buffered.computeIfAbsent(account, first -> new ArrayList<>())
                .add(new AccountRecord(kind, ImportedRecordTracker.digest(identity), content, node, id, time));
        chars += identity.length();
        if (chars > MAX_CHARS) {
            startWrites();
        }
    }

    private static String identity(@Nullable ImportedPepNode node) {
        return node == null ? "" : node.name() + new TreeMap<>(node.affiliations()) + new TreeSet<>(node.subscribers());
    }

    void flush() throws ConsoleException {
        startWrites();
        awaitWrites();
    }

    /** An account may have records in consecutive batches, so the previous batch must end first. */
    private void startWrites() throws ConsoleException {
        awaitWrites();
        buffered.forEach(
                (account, records) -> writes.add(CompletableFuture.runAsync(() -> write(account, records), writers)));
        buffered.clear();
        chars = 0;
    }

    private void awaitWrites() throws ConsoleException {
        for (CompletableFuture<Void> write : writes) {
            Await.withoutTimeout(write);
            report.progress();
        }
        writes.clear();
    }

    /** Links the offline messages of these accounts to their archived copies, which must have been stored. */
    void linkOfflineMessages(List<BareJid> accounts) throws ConsoleException {
        for (int from = 0; from < accounts.size() && !dryRun; from += WRITERS) {
            Await.withoutTimeout(CompletableFuture.allOf(
                    accounts.subList(from, Math.min(accounts.size(), from + WRITERS)).stream()
                            .map(account -> targets.offline()
                                    .linkToArchive(account, targets.store())
                                    .toCompletableFuture())
                            .toArray(CompletableFuture<?>[]::new)));
            report.progress();
        }
    }

    private void write(BareJid account, List<AccountRecord> records) {
        try {
            AccountRecordWriter writer = new AccountRecordWriter(targets, report, account, records);
            if (dryRun) {
                writer.count();
            } else {
                writer.write();
            }
        } catch (ConsoleException failed) {
            throw new CompletionException(failed);
        }
    }

    @Override
    public void close() {
        // After a failure, interrupting the writes would leave records that the next import does not know about, and
        // writes again.
        CompletableFuture.allOf(writes.toArray(CompletableFuture<?>[]::new))
                .exceptionally(failure -> null)
                .join();
        writers.shutdownNow();
    }
}
