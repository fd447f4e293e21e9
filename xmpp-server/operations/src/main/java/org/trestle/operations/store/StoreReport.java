package org.trestle.operations.store;

import java.util.List;
import org.trestle.base.text.Plurals;
import org.trestle.runtime.console.ByteSizeFormat;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.store.replica.StoreHealth;
import org.trestle.store.replica.StoreLimits;
import org.trestle.store.sqlite.StorageUsageTotals;

/**
 * The result of {@code xmpp store status}. This class also defines the output fields of the other {@code xmpp store}
 * commands.
 *
 * @param available false until the node has served, in a new or an older cluster
 * @param hasQuorum whether this node can commit a change
 * @param admits whether a majority of the members has space for new data
 */
record StoreReport(boolean available, boolean hasQuorum, boolean admits, List<MemberReplicaHealth> members) {
    private static final OutputFields<MemberReplicaHealth> MEMBER = OutputFields.of(fields -> fields.with(
                    "name", OutputSchema.TEXT, MemberReplicaHealth::name)
            .with("state", OutputSchema.TEXT, MemberReplicaHealth::state)
            .optional(
                    "missingOperations",
                    OutputSchema.NUMBER,
                    member -> member.health() == null ? null : member.health().missing())
            .optional(
                    "usedBytes",
                    OutputSchema.NUMBER,
                    member -> member.health() == null ? null : member.health().usedBytes())
            .optional(
                    "freeBytes",
                    OutputSchema.NUMBER,
                    member -> member.health() == null ? null : member.health().freeBytes())
            .optional(
                    "problem",
                    OutputSchema.TEXT,
                    member -> member.health() == null ? null : member.health().problem()));

    static final OutputFields<StoreReport> FIELDS = OutputFields.of(fields -> fields.with(
                    "available", OutputSchema.FLAG, StoreReport::available)
            .with("acceptsData", OutputSchema.FLAG, report -> report.available && report.hasQuorum && report.admits)
            .with("Store", "summary", OutputSchema.TEXT, StoreReport::summary)
            .with(
                    "Copies",
                    "copies",
                    OutputSchema.column(OutputSchema.TEXT),
                    report -> report.members.stream().map(StoreReport::line).toList())
            .with("nodes", OutputSchema.list(MEMBER), StoreReport::members));

    static final OutputFields<StorageUsageTotals> TOTALS = OutputFields.of(fields -> fields.with(
                    "Archives", "archives", OutputSchema.NUMBER, StorageUsageTotals::archives)
            .with("Archived messages", "archivedMessages", OutputSchema.NUMBER, StorageUsageTotals::archiveRecords)
            .with(
                    "Size of the archives",
                    "archiveSize",
                    OutputSchema.TEXT,
                    totals -> ByteSizeFormat.format(totals.archiveBytes()))
            .with("archiveBytes", OutputSchema.NUMBER, StorageUsageTotals::archiveBytes)
            .with("Profile records", "profileRecords", OutputSchema.NUMBER, StorageUsageTotals::keyedRecords)
            .with(
                    "Size of the profiles",
                    "profileSize",
                    OutputSchema.TEXT,
                    totals -> ByteSizeFormat.format(totals.keyedBytes()))
            .with("profileBytes", OutputSchema.NUMBER, StorageUsageTotals::keyedBytes));

    static final OutputFields<StoreLimits> LIMITS = OutputFields.of(fields -> fields.with(
                    "Retention",
                    "retention",
                    OutputSchema.TEXT,
                    limits -> limits.retentionDays() == 0 ? "unlimited" : Plurals.count(limits.retentionDays(), "day"))
            .with("retentionDays", OutputSchema.NUMBER, StoreLimits::retentionDays)
            .with("One archive", "archive", OutputSchema.TEXT, limits -> ByteSizeFormat.format(limits.archiveBytes()))
            .with("archiveBytes", OutputSchema.NUMBER, StoreLimits::archiveBytes)
            .with("One profile", "profile", OutputSchema.TEXT, limits -> ByteSizeFormat.format(limits.keyedBytes()))
            .with("profileBytes", OutputSchema.NUMBER, StoreLimits::keyedBytes)
            .with(
                    "Whole store",
                    "total",
                    OutputSchema.TEXT,
                    limits -> limits.totalBytes() == 0
                            ? "limited by the disk"
                            : ByteSizeFormat.format(limits.totalBytes()))
            .with("totalBytes", OutputSchema.NUMBER, StoreLimits::totalBytes)
            .with("Disk reserve", "reserve", OutputSchema.TEXT, limits -> ByteSizeFormat.format(limits.reserveBytes()))
            .with("reserveBytes", OutputSchema.NUMBER, StoreLimits::reserveBytes));

    private String summary() {
        if (!available) {
            return "not in use until this node serves";
        }
        long complete = members.stream().filter(MemberReplicaHealth::isComplete).count();
        String state = !hasQuorum
                ? "refuses new data, because this node has no quorum"
                : admits ? "accepts data" : "refuses new data, because too few members have free space";
        return state + "; " + complete + " of " + members.size() + " copies complete";
    }

    private static String line(MemberReplicaHealth member) {
        StoreHealth health = member.health();
        if (health == null) {
            return member.name() + ": " + member.state();
        }
        String detail = health.missing() > 0
                ? " (" + health.missing() + " operations to copy)"
                : health.problem() == null ? "" : " (" + health.problem() + ")";
        return member.name() + ": " + member.state() + detail + ", " + ByteSizeFormat.format(health.usedBytes())
                + " used"
                + (health.freeBytes() == Long.MAX_VALUE
                        ? ""
                        : ", " + ByteSizeFormat.format(health.freeBytes()) + " free");
    }
}
