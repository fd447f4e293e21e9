package org.trestle.node.store;

import java.util.List;
import org.trestle.node.console.Fields;
import org.trestle.node.console.Schema;
import org.trestle.store.replica.StoreHealth;
import org.trestle.store.replica.StoreLimits;
import org.trestle.store.sqlite.StoreTotals;

/**
 * The result of {@code xmpp store status}. This class also defines the output fields of the other {@code xmpp store}
 * commands.
 *
 * @param available whether all members have a store
 * @param admits whether a majority of the members has space for new data
 */
record StoreReport(boolean available, boolean admits, List<MemberStore> members) {
    private static final Fields<MemberStore> MEMBER = Fields.<MemberStore>of()
            .with("name", Schema.TEXT, MemberStore::name)
            .with("state", Schema.TEXT, MemberStore::state)
            .optional(
                    "missingOperations",
                    Schema.NUMBER,
                    member -> member.health() == null ? null : member.health().missing())
            .optional(
                    "usedBytes",
                    Schema.NUMBER,
                    member -> member.health() == null ? null : member.health().usedBytes())
            .optional(
                    "freeBytes",
                    Schema.NUMBER,
                    member -> member.health() == null ? null : member.health().freeBytes())
            .optional(
                    "problem",
                    Schema.TEXT,
                    member -> member.health() == null ? null : member.health().problem());

    static final Fields<StoreReport> FIELDS = Fields.<StoreReport>of()
            .with("available", Schema.FLAG, StoreReport::available)
            .with("acceptsData", Schema.FLAG, report -> report.available && report.admits)
            .with("Store", "summary", Schema.TEXT, StoreReport::summary)
            .with(
                    "Copies",
                    "copies",
                    Schema.column(Schema.TEXT),
                    report -> report.members.stream().map(StoreReport::line).toList())
            .with("nodes", Schema.list(MEMBER), StoreReport::members);

    static final Fields<StoreTotals> TOTALS = Fields.<StoreTotals>of()
            .with("Archives", "archives", Schema.NUMBER, StoreTotals::archives)
            .with("Archived messages", "archivedMessages", Schema.NUMBER, StoreTotals::archiveRecords)
            .with(
                    "Size of the archives",
                    "archiveSize",
                    Schema.TEXT,
                    totals -> StoreSizes.format(totals.archiveBytes()))
            .with("archiveBytes", Schema.NUMBER, StoreTotals::archiveBytes)
            .with("Profile records", "profileRecords", Schema.NUMBER, StoreTotals::keyedRecords)
            .with("Size of the profiles", "profileSize", Schema.TEXT, totals -> StoreSizes.format(totals.keyedBytes()))
            .with("profileBytes", Schema.NUMBER, StoreTotals::keyedBytes);

    static final Fields<StoreLimits> LIMITS = Fields.<StoreLimits>of()
            .with(
                    "Retention",
                    "retention",
                    Schema.TEXT,
                    limits -> limits.retentionDays() == 0
                            ? "unlimited"
                            : limits.retentionDays() + (limits.retentionDays() == 1 ? " day" : " days"))
            .with("retentionDays", Schema.NUMBER, StoreLimits::retentionDays)
            .with("One archive", "archive", Schema.TEXT, limits -> StoreSizes.format(limits.archiveBytes()))
            .with("archiveBytes", Schema.NUMBER, StoreLimits::archiveBytes)
            .with("One profile", "profile", Schema.TEXT, limits -> StoreSizes.format(limits.keyedBytes()))
            .with("profileBytes", Schema.NUMBER, StoreLimits::keyedBytes)
            .with(
                    "Whole store",
                    "total",
                    Schema.TEXT,
                    limits -> limits.totalBytes() == 0 ? "limited by the disk" : StoreSizes.format(limits.totalBytes()))
            .with("totalBytes", Schema.NUMBER, StoreLimits::totalBytes)
            .with("Disk reserve", "reserve", Schema.TEXT, limits -> StoreSizes.format(limits.reserveBytes()))
            .with("reserveBytes", Schema.NUMBER, StoreLimits::reserveBytes);

    private String summary() {
        if (!available) {
            return "not in use until all members run this version";
        }
        long complete = members.stream().filter(MemberStore::isComplete).count();
        return (admits ? "accepts data; " : "refuses new data, because too few members have free space; ") + complete
                + " of " + members.size() + " copies complete";
    }

    private static String line(MemberStore member) {
        StoreHealth health = member.health();
        if (health == null) {
            return member.name() + ": " + member.state();
        }
        String detail = health.missing() > 0
                ? " (" + health.missing() + " operations to copy)"
                : health.problem() == null ? "" : " (" + health.problem() + ")";
        return member.name() + ": " + member.state() + detail + ", " + StoreSizes.format(health.usedBytes()) + " used"
                + (health.freeBytes() == Long.MAX_VALUE ? "" : ", " + StoreSizes.format(health.freeBytes()) + " free");
    }
}
