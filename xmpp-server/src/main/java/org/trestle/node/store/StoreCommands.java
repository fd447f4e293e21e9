package org.trestle.node.store;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.trestle.auth.ErrorCategory;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.node.console.Await;
import org.trestle.node.console.CommandDefinition;
import org.trestle.node.console.Confirmation;
import org.trestle.node.console.ConsoleCommand;
import org.trestle.node.console.ConsoleRequest;
import org.trestle.node.console.DiagnosticFinding;
import org.trestle.node.console.HealthCheckCategory;
import org.trestle.node.console.ReadBarrier;
import org.trestle.node.console.Subsystem;
import org.trestle.node.diagnostics.alarms.Alarm;
import org.trestle.node.shell.ConsoleException;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.StoreWrite;
import org.trestle.store.replica.ReplicatedStore;
import org.trestle.store.replica.StoreHealth;
import org.trestle.store.replica.StoreLimits;
import org.trestle.store.sqlite.OperationBatch;
import org.trestle.store.sqlite.StorageUsageTotals;
import org.trestle.xmpp.jid.BareJid;

/** The {@code xmpp store} commands, and the check of the store that {@code trestle doctor} runs. */
public final class StoreCommands implements Subsystem {
    private static final String FORCE = "--force";
    private static final String ACCEPT_LOSS = "--accept-loss";
    private static final String OFF = "off";
    private static final int MAX_RETENTION_DAYS = 36_500;
    private static final int MAX_ARCHIVES_PER_OWNER = 100;
    private static final int VERIFY_BATCH_BYTES = 1 << 20;
    private static final Duration SURVEY_TIMEOUT = Duration.ofSeconds(10);

    private final Cluster cluster;
    private final ReplicatedStore store;

    public StoreCommands(Cluster cluster, ReplicatedStore store) {
        this.cluster = cluster;
        this.store = store;
    }

    @Override
    public String name() {
        return "store";
    }

    @Override
    public List<ConsoleCommand<?>> commands() {
        return CommandDefinition.bind(definitions(), this);
    }

    public static List<CommandDefinition<StoreCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "xmpp store status",
                        "",
                        "shows whether each member has a complete copy of the archives and profiles, and how much room is left",
                        StoreReport.FIELDS,
                        StoreCommands::status),
                CommandDefinition.readOnly(
                        "xmpp store usage",
                        "[<jid>]",
                        "shows how much is stored in total, or for one account or room",
                        StoreReport.TOTALS,
                        StoreCommands::usage),
                CommandDefinition.change(
                        "xmpp store limits",
                        "[--retention DAYS] [--archive SIZE] [--profile SIZE] [--total SIZE] [--reserve SIZE] [--force]",
                        "shows or changes the retention and the quotas; \"off\" removes the retention or the total limit",
                        StoreReport.LIMITS,
                        StoreCommands::limits),
                CommandDefinition.change(
                        "xmpp store erase",
                        "<jid> [--force]",
                        "deletes the message archive of an account or room; without --force it only shows what would be deleted",
                        Confirmation.FIELDS,
                        StoreCommands::erase),
                CommandDefinition.change(
                        "xmpp store verify",
                        "",
                        "reads every record in this node's store and verifies its checksum",
                        Confirmation.FIELDS,
                        StoreCommands::verify),
                CommandDefinition.change(
                        "xmpp store rebuild",
                        "[--accept-loss]",
                        "copies this node's store from the other members; with --accept-loss it keeps what is readable if none has a complete copy",
                        Confirmation.FIELDS,
                        StoreCommands::rebuild));
    }

    private List<MemberReplicaHealth> survey() throws ConsoleException {
        return Await.done(MemberReplicaHealth.survey(cluster, store), SURVEY_TIMEOUT);
    }

    private StoreReport status(ConsoleRequest request) throws ConsoleException {
        return new StoreReport(store.isAvailable(), store.admits(), survey());
    }

    private StorageUsageTotals usage(ConsoleRequest request) throws ConsoleException {
        String owner = request.argumentOrNull(0) == null ? null : owner(request);
        ReadBarrier.await(cluster, request);
        return StoreBackup.await(store.totals(owner));
    }

    private static String owner(ConsoleRequest request) throws ConsoleException {
        try {
            return BareJid.of(request.argument(0)).toString();
        } catch (IllegalArgumentException invalid) {
            throw new ConsoleException(
                    "\"" + request.argument(0)
                            + "\" is not the address of an account or room, such as alice@example.com",
                    invalid);
        }
    }

    StoreLimits limits(ConsoleRequest request) throws ConsoleException {
        ReadBarrier.await(cluster, request);
        StoreLimits old = StoreLimits.of(cluster.tables());
        StoreLimits limits = new StoreLimits(
                retention(request, old.retentionDays()),
                size(request, "--archive", old.archiveBytes()),
                size(request, "--profile", old.keyedBytes()),
                OFF.equals(request.option("--total")) ? 0 : size(request, "--total", old.totalBytes()),
                size(request, "--reserve", old.reserveBytes()));
        if (limits.equals(old)) {
            return limits;
        }
        boolean shorter = limits.retentionDays() > 0
                && (old.retentionDays() == 0 || limits.retentionDays() < old.retentionDays());
        if ((shorter || limits.archiveBytes() < old.archiveBytes()) && !request.has(FORCE) && wouldDelete(limits)) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "these limits would permanently delete archived messages. Nothing was changed; repeat the command with --force to apply them");
        }
        Await.appliedEverywhere(cluster, limits.save(cluster.tables()));
        return limits;
    }

    private boolean wouldDelete(StoreLimits limits) throws ConsoleException {
        long before = store.retentionStart(limits);
        return StoreBackup.await(
                store.locally(copy -> copy.completeEngine().hasOverdueRecords(before, limits.archiveBytes()), false));
    }

    private static int retention(ConsoleRequest request, int unchanged) throws ConsoleException {
        String text = request.option("--retention");
        if (text == null || text.equals(OFF)) {
            return text == null ? unchanged : 0;
        }
        int days = text.matches("[0-9]{1,5}d?") ? Integer.parseInt(text.replace("d", "")) : 0;
        if (days < 1 || days > MAX_RETENTION_DAYS) {
            throw new ConsoleException("--retention needs a number of days from 1 to " + MAX_RETENTION_DAYS
                    + " or \"off\", not \"" + text + "\"");
        }
        return days;
    }

    private static long size(ConsoleRequest request, String option, long unchanged) throws ConsoleException {
        String text = request.option(option);
        return text == null ? unchanged : ByteSizeFormat.parse(option, text);
    }

    Confirmation erase(ConsoleRequest request) throws ConsoleException {
        String owner = owner(request);
        ReadBarrier.await(cluster, request);
        StoreWrite write = store.write();
        long messages = 0;
        // List all archives of this owner, instead of computing the archive's name. For a room, the name cannot be
        // computed from the JID alone.
        for (ArchiveIdentifier archive :
                StoreBackup.await(store.archivesAfter(new ArchiveIdentifier(owner, ""), MAX_ARCHIVES_PER_OWNER))) {
            if (archive.owner().equals(owner)) {
                messages += StoreBackup.await(store.query(
                                ArchiveQuery.of(archive).max(0).counted(true).build()))
                        .total();
                write.trim(archive, Long.MAX_VALUE);
            }
        }
        if (messages == 0) {
            return Confirmation.of(owner + " has no archived messages");
        }
        String subject = messages + " archived " + (messages == 1 ? "message" : "messages") + " of " + owner;
        if (!request.has(FORCE)) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "this would permanently delete " + subject
                            + ". Nothing was changed; repeat the command with --force");
        }
        Await.appliedEverywhere(cluster, write.commit());
        return Confirmation.of("deleted " + subject);
    }

    private Confirmation verify(ConsoleRequest request) throws ConsoleException {
        LatestStoreWritePosition head = store.head();
        long end = head == null ? 0 : head.sequence();
        long records = 0;
        for (long position = 0; position < end; ) {
            long after = position;
            OperationBatch batch = StoreBackup.await(store.locally(
                    copy -> copy.completeEngine().scan(after, end, VERIFY_BATCH_BYTES),
                    new OperationBatch(List.of(), end, end, 0)));
            records += batch.operations().size();
            position = batch.through();
        }
        return Confirmation.of("read " + records + " records from this node's store; all checksums are correct");
    }

    private Confirmation rebuild(ConsoleRequest request) throws ConsoleException {
        if (store.head() == null) {
            return Confirmation.of("the store is empty, so there is nothing to rebuild");
        }
        if (survey().stream()
                .anyMatch(member -> member.isComplete() && !member.id().equals(cluster.self()))) {
            StoreBackup.await(store.rebuild());
            return Confirmation.of(
                    "this node copies its store from the other members while it serves; \"xmpp store status\" shows the progress");
        }
        if (store.health().isComplete()) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "this node has the only reachable complete copy of the store. Nothing was changed");
        }
        if (!request.has(ACCEPT_LOSS)) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "no reachable member has a complete copy of the store. Start the members that are down, restore a backup, "
                            + "or repeat the command with --accept-loss to continue with the records that this node can read");
        }
        Await.withoutTimeout(store.acceptLoss());
        return Confirmation.of(
                "this node continues with the records that it could read; the others are lost. \"xmpp store usage\" shows what is left");
    }

    @Override
    public List<DiagnosticFinding> findings() throws ConsoleException {
        if (store.head() == null) {
            return List.of();
        }
        List<MemberReplicaHealth> members = survey();
        boolean anyComplete = members.stream().anyMatch(MemberReplicaHealth::isComplete);
        List<DiagnosticFinding> findings = new ArrayList<>();
        for (MemberReplicaHealth member : members) {
            StoreHealth health = member.health();
            if (health == null) {
                continue;
            }
            for (Alarm alarm : StoreAlarms.of(member.name(), health, store.limits(), !anyComplete)) {
                findings.add(new DiagnosticFinding(
                        DiagnosticFinding.Layer.MACHINE, Set.of(), alarm.description(), alarm.remedy()));
            }
            if (health.state() == StoreHealth.State.CATCHING_UP && anyComplete) {
                findings.add(new DiagnosticFinding(
                        DiagnosticFinding.Layer.CLUSTER,
                        Set.of(),
                        member.name() + " is still copying the archives from the other members",
                        "keep the other members running until \"xmpp store status\" shows its copy as complete"));
            }
        }
        List<String> silent = members.stream()
                .filter(member -> member.health() == null)
                .map(MemberReplicaHealth::name)
                .toList();
        if (!silent.isEmpty()) {
            findings.add(DiagnosticFinding.silentNodes(silent));
        } else if (findings.isEmpty()) {
            findings.add(DiagnosticFinding.verified(
                    DiagnosticFinding.Layer.CLUSTER,
                    Set.of(),
                    "every member has a complete copy of the archives, and room for more"));
        }
        return findings;
    }

    @Override
    public Set<HealthCheckCategory> diagnosedFunctions() {
        return Set.of();
    }
}
