package org.trestle.cluster.api;

import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * The sites of a cluster's members, and the site that should have the leader. Each member records its own placement
 * before it is declared up, so a member that has never been up has none. Thread-safe.
 */
public final class Sites {
    private static final String WITNESS = " witness";
    private static final String DISCARDED = "witness-discarded/";

    private final Tables tables;

    public Sites(Tables tables) {
        this.tables = tables;
    }

    public Placement placementOf(NodeId member) {
        return decode(tables.get(ClusterRow.TABLE, key(member)));
    }

    /** Returns the member's site label, or an empty string if it has none. */
    public String siteOf(NodeId member) {
        return placementOf(member).site();
    }

    public boolean isWitness(NodeId member) {
        return placementOf(member).witness();
    }

    /** Returns the index up to which a witness has discarded entries that only one site has, or 0 if there are none. */
    public long discardedBy(NodeId witness) {
        Row row = tables.get(LatestStoreWritePosition.TABLE, DISCARDED + witness);
        return row == null ? 0 : Long.parseLong(text(row));
    }

    /** Records the result of {@link #discardedBy}. */
    public CompletionStage<Tables.Outcome> recordDiscarded(NodeId witness, long index) {
        String key = DISCARDED + witness;
        Change.Builder change = index == 0
                ? Change.of().delete(LatestStoreWritePosition.TABLE, key)
                : Change.of()
                        .put(
                                LatestStoreWritePosition.TABLE,
                                key,
                                Long.toString(index).getBytes(StandardCharsets.US_ASCII));
        return tables.commit(change.build());
    }

    /** Orders the members of {@code site} before all others. Without a label, all members are equal. */
    public Comparator<NodeId> nearestTo(String site) {
        return Comparator.comparing(member -> !Placement.isSameSite(site, siteOf(member)));
    }

    /** Returns the site that should have the leader, or an empty string if any site may. */
    public String preferred() {
        return text(tables.get(ClusterRow.TABLE, ClusterRow.PREFERRED_SITE.key()));
    }

    /** Sets the site that should have the leader. An empty string removes the preference. */
    public CompletionStage<Void> prefer(String site) {
        Change.Builder change = site.isEmpty()
                ? Change.of().delete(ClusterRow.TABLE, ClusterRow.PREFERRED_SITE.key())
                : Change.of()
                        .put(ClusterRow.TABLE, ClusterRow.PREFERRED_SITE.key(), encode(new Placement(site, false)));
        return tables.commit(change.build()).thenAccept(outcome -> {});
    }

    /** Adds a write of the member's placement to the change. */
    public static Change.Builder record(Change.Builder change, NodeId member, Placement placement) {
        return placement.equals(Placement.NONE)
                ? change.delete(ClusterRow.TABLE, key(member))
                : change.put(ClusterRow.TABLE, key(member), encode(placement));
    }

    /** Returns the key of the row that holds the member's placement. */
    public static String key(NodeId member) {
        return ClusterRow.PLACEMENT.key(member.toString());
    }

    /** Parses the row that holds a member's placement. A row in an unknown format counts as missing. */
    public static Placement decode(@Nullable Row row) {
        if (row == null) {
            return Placement.NONE;
        }
        String text = text(row);
        boolean witness = text.endsWith(WITNESS);
        String site = witness ? text.substring(0, text.length() - WITNESS.length()) : text;
        return new Placement(Placement.isSiteLabel(site) ? site : "", witness);
    }

    private static byte[] encode(Placement placement) {
        return (placement.site() + (placement.witness() ? WITNESS : "")).getBytes(StandardCharsets.US_ASCII);
    }

    private static String text(@Nullable Row row) {
        return row == null ? "" : new String(row.value(), StandardCharsets.US_ASCII);
    }
}
