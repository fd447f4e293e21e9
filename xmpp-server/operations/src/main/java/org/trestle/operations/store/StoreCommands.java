package org.trestle.operations.store;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.backup.DependentData;
import org.trestle.admin.capability.SettingType;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.auth.accounts.Accounts;
import org.trestle.base.text.Plurals;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.protocol.jid.BareJid;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.ByteSizeFormat;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DataLoss;
import org.trestle.runtime.console.DataLossGuard;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.console.ProductionAdvice;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.StoreWrite;
import org.trestle.store.replica.LimitExcess;
import org.trestle.store.replica.ReplicatedStore;
import org.trestle.store.replica.StoreHealth;
import org.trestle.store.replica.StoreLimits;
import org.trestle.store.sqlite.StorageUsageTotals;

/** The {@code xmpp store} commands, and the check of the store that {@code trestle doctor} runs. */
public final class StoreCommands implements Subsystem {
    private static final String OFF = "off";
    private static final String OFFLINE_MESSAGES = Accounts.DATA_TABLE_PREFIX + "offline";
    private static final int MAX_RETENTION_DAYS = 36_500;
    private static final int MAX_ARCHIVES_PER_OWNER = 100;
    static final Duration SURVEY_TIMEOUT = Duration.ofSeconds(10);

    /** Verifies this node's copies of the uploaded files, and starts the repair of damaged ones. Blocks. */
    @FunctionalInterface
    public interface UploadVerifier {
        int countDamagedCopies();
    }

    private final Cluster cluster;
    private final ReplicatedStore store;
    private final List<DependentData> dependents;
    private final StoreRepairCommands repair;

    public StoreCommands(
            Cluster cluster, ReplicatedStore store, UploadVerifier uploads, List<DependentData> dependents) {
        this.dependents = dependents;
        this.cluster = cluster;
        this.store = store;
        repair = new StoreRepairCommands(cluster, store, uploads);
    }

    @Override
    public String name() {
        return "store";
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
                CommandDefinition.transaction(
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
                        "reads this node's store and uploaded files, compares the store with the other members, and starts the repair of any damage",
                        Confirmation.FIELDS,
                        (commands, request) -> commands.repair.verify(request)),
                CommandDefinition.change(
                        "xmpp store rebuild",
                        "[--accept-loss] [--force]",
                        "copies this node's store from the other members; with --accept-loss it keeps what is readable if none has a complete copy",
                        Confirmation.FIELDS,
                        (commands, request) -> commands.repair.rebuild(request)));
    }

    public static List<SettingsSection<?>> settings() {
        return List.of(SettingsSection.<StoreLimits>single(
                        "store", node -> StoreLimits.of(node.cluster().tables()))
                .storedIn("store-limits")
                .field(
                        "retention",
                        SettingType.number(1, MAX_RETENTION_DAYS).unsetBy(OFF),
                        limits -> limits.retentionDays() == 0 ? null : limits.retentionDays())
                .field("archive", SettingType.SIZE, limits -> ByteSizeFormat.formatExactly(limits.archiveBytes()))
                .field("profile", SettingType.SIZE, limits -> ByteSizeFormat.formatExactly(limits.keyedBytes()))
                .field(
                        "total",
                        SettingType.SIZE.unsetBy(OFF),
                        limits -> limits.totalBytes() == 0 ? null : ByteSizeFormat.formatExactly(limits.totalBytes()))
                .field("reserve", SettingType.SIZE, limits -> ByteSizeFormat.formatExactly(limits.reserveBytes()))
                .change("xmpp store limits"));
    }

    private List<MemberReplicaHealth> survey() throws ConsoleException {
        return Await.done(MemberReplicaHealth.survey(cluster, store), SURVEY_TIMEOUT);
    }

    private StoreReport status(ConsoleRequest request) throws ConsoleException {
        return new StoreReport(cluster.level() >= Cluster.OLDEST_LEVEL, cluster.serving(), store.admits(), survey());
    }

    private StorageUsageTotals usage(ConsoleRequest request) throws ConsoleException {
        String owner = request.argumentOrNull(0) == null ? null : owner(request);
        ReadBarrier.await(cluster, request);
        return StoreVerifier.await(store.totals(owner));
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
        int retentionDays = retention(request, old.retentionDays());
        StoreLimits limits = new StoreLimits(
                retentionDays,
                size(request, "--archive", old.archiveBytes()),
                size(request, "--profile", old.keyedBytes()),
                OFF.equals(request.option("--total")) ? 0 : size(request, "--total", old.totalBytes()),
                size(request, "--reserve", old.reserveBytes()),
                request.option("--retention") == null ? old.fileRetentionDays() : retentionDays);
        if (limits.equals(old)) {
            return limits;
        }
        boolean shorter = limits.retentionDays() > 0
                && (old.retentionDays() == 0 || limits.retentionDays() < old.retentionDays());
        boolean losesMessages = shorter || limits.archiveBytes() < old.archiveBytes();
        if (losesMessages || limits.fileRetentionDays() != old.fileRetentionDays()) {
            DataLossGuard.check(cluster, request, () -> {
                DataLoss loss = losesMessages ? lossUnder(store, limits) : DataLoss.NONE;
                for (DependentData data : dependents) {
                    loss = loss.and(data.lossUnder(cluster.tables(), limits, Instant.ofEpochMilli(store.now())));
                }
                return loss;
            });
        }
        Await.appliedEverywhere(cluster, limits.save(cluster.tables()));
        return limits;
    }

    static DataLoss lossUnder(ReplicatedStore store, StoreLimits limits) throws ConsoleException {
        LimitExcess excess = StoreVerifier.await(store.excess(limits));
        DataLoss expired = DataLoss.of(excess.expiredRecords(), "archived message", "archived messages");
        return excess.bytesAboveQuota() == 0
                ? expired
                : expired.and(DataLoss.of("the oldest " + ByteSizeFormat.format(excess.bytesAboveQuota())
                        + " of the archives above the quota"));
    }

    /** Returns the archived messages and the profile of an account or room, as the loss that its deletion causes. */
    public DataLoss storedDataOf(String owner) throws ConsoleException {
        StorageUsageTotals totals = StoreVerifier.await(store.totals(owner));
        return DataLoss.of(totals.archiveRecords(), "archived message", "archived messages")
                .and(totals.keyedRecords(), "profile record", "profile records");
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
        Await.done(cluster.tables().barrier(), Await.CHANGE_TIMEOUT);
        StoreWrite write = store.write();
        long messages = 0;
        long waiting = cluster.tables().rows(OFFLINE_MESSAGES, owner + "/").size();
        // List all archives of this owner, instead of computing the archive's name. For a room, the name cannot be
        // computed from the JID alone.
        for (ArchiveIdentifier archive :
                StoreVerifier.await(store.archivesAfter(new ArchiveIdentifier(owner, ""), MAX_ARCHIVES_PER_OWNER))) {
            if (archive.owner().equals(owner)) {
                long records = StoreVerifier.await(store.query(
                                ArchiveQuery.of(archive).max(0).counted(true).build()))
                        .total();
                if (archive.name().equals(ArchiveIdentifier.OFFLINE)) {
                    waiting += records;
                } else {
                    messages += records;
                    write.trim(archive, Long.MAX_VALUE);
                }
            }
        }
        // The senders of offline messages have their acknowledgements, so those messages must still arrive.
        String kept = waiting == 0
                ? ""
                : "; " + Plurals.count(waiting, "offline message stays", "offline messages stay")
                        + " until the next login";
        if (messages == 0) {
            return Confirmation.of(owner + " has no archived messages" + kept);
        }
        DataLoss loss = DataLossGuard.confirm(
                request, DataLoss.of(messages, "archived message of " + owner, "archived messages of " + owner));
        // The history goes first, because a repeated command stops at an empty archive.
        for (DependentData data : dependents) {
            for (Change history : data.eraseWithArchives(cluster.tables(), owner)) {
                Await.done(cluster.tables().commit(history), Await.CHANGE_TIMEOUT);
            }
        }
        Await.appliedEverywhere(cluster, write.commit());
        return Confirmation.of("deleted " + loss.describe() + kept);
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
    public List<ProductionAdvice> advice() {
        StoreLimits limits = StoreLimits.of(cluster.tables());
        boolean hasRetention = limits.retentionDays() > 0;
        if (limits.totalBytes() == 0) {
            return List.of(new ProductionAdvice(
                    "the store has " + (hasRetention ? "" : "no retention and ")
                            + "no total limit, so it can grow until the disks are nearly full",
                    "run \"xmpp store limits " + (hasRetention ? "" : "--retention <days> ") + "--total <size>\""));
        }
        return hasRetention
                ? List.of()
                : List.of(new ProductionAdvice(
                        "the store has no retention, so old messages stay until their archive is full",
                        "run \"xmpp store limits --retention <days>\""));
    }

    @Override
    public Set<HealthCheckCategory> diagnosedFunctions() {
        return Set.of();
    }
}
