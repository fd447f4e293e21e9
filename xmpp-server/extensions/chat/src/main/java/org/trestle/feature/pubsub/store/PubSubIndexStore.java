package org.trestle.feature.pubsub.store;

import java.nio.ByteBuffer;
import java.nio.IntBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.base.address.ComponentAddresses;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.pubsub.model.PubSubErrors;
import org.trestle.feature.pubsub.model.PubSubLimits;
import org.trestle.feature.pubsub.model.PubSubNode;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.stanza.StanzaErrorException;

/**
 * Replicated in-memory indexes of the pubsub data that is stored on disk per account. They serve lookups that must not
 * wait for the disk, or that do not know which account stores the data. An index is updated by the same log command as
 * the data. Thread-safe.
 */
public final class PubSubIndexStore {
    /**
     * The table that maps each pubsub node of a publish-subscribe service, as "service/node", to the account that
     * created it. The node is stored in that account's records.
     */
    static final String NAMES = "pubsub-nodes";

    /**
     * The table that maps each pubsub node to the hash codes of the JIDs that are affiliated with it or subscribed to
     * it.
     */
    static final String MEMBERS = Accounts.DATA_TABLE_PREFIX + "pubsub-members";

    /** Maps an account to the SHA-1 hash of its avatar. */
    static final String AVATARS = Accounts.DATA_TABLE_PREFIX + "avatar";

    /** Identifies a pubsub node by its service and name, together with the account in whose records it is stored. */
    public record Location(BareJid account, Jid service, String name) {}

    /** Receives the changes of avatars on the thread that applies the log. */
    @FunctionalInterface
    public interface AvatarListener {
        /** Called when an account's avatar has changed. {@code oldHash} is null if the account had no avatar. */
        void changed(String account, @Nullable String oldHash);
    }

    private final Tables tables;

    PubSubIndexStore(Cluster cluster) {
        this.tables = cluster.tables();
    }

    static String text(Row row) {
        return new String(row.value(), StandardCharsets.UTF_8);
    }

    private static String nameKey(Jid service, String name) {
        return service + "/" + name;
    }

    public @Nullable String avatarHash(BareJid account) {
        Row row = tables.get(AVATARS, account.toString());
        return row == null ? null : text(row);
    }

    public ListenerRegistration watchAvatars(AvatarListener listener) {
        return tables.watch(
                AVATARS,
                (before, after) -> listener.changed(
                        Objects.requireNonNull(before == null ? after : before).key(),
                        before == null ? null : text(before)));
    }

    /**
     * Returns the account that created a pubsub node at a service, or null if the node does not exist. The node is
     * stored in that account's records.
     */
    public @Nullable BareJid creator(Jid service, String name) {
        Row row = tables.get(NAMES, nameKey(service, name));
        return row == null ? null : BareJid.of(text(row));
    }

    /** Returns the names of a service's nodes in order. */
    public List<String> names(Jid service) {
        String prefix = nameKey(service, "");
        return tables.rows(NAMES, prefix).stream()
                .map(row -> row.key().substring(prefix.length()))
                .toList();
    }

    /**
     * Returns the accounts that have created pubsub nodes at this service with which the entity may be affiliated or to
     * which it may be subscribed. The index stores only hashes of JIDs, so the result may contain false positives.
     */
    public Set<BareJid> creatorsOfNodesInvolving(Jid service, Jid entity) {
        Set<BareJid> creators = new LinkedHashSet<>();
        if (entity.bare() instanceof BareJid account) {
            creators.add(account);
        }
        int hash = entity.bare().toString().hashCode();
        for (Location node : nodesWithMembers(each -> each == hash)) {
            if (node.service().equals(service)) {
                creators.add(node.account());
            }
        }
        return creators;
    }

    /**
     * Returns the pubsub nodes that have an affiliated or subscribed JID which {@code matches} accepts. For each such
     * JID, {@code matches} is called with three {@link String#hashCode} values: those of the bare JID, of its domain,
     * and of the domain's first label.
     */
    public List<Location> nodesWithMembers(IntPredicate matches) {
        List<Location> nodes = new ArrayList<>();
        for (Iterator<Row> rows = tables.rowsFrom(MEMBERS, 0); rows.hasNext(); ) {
            Row row = rows.next();
            IntBuffer hashes = ByteBuffer.wrap(row.value()).asIntBuffer();
            if (IntStream.range(0, hashes.limit()).map(hashes::get).anyMatch(matches)) {
                String[] parts = row.key().split("/", 3);
                Location node = new Location(BareJid.of(parts[0]), Jid.of(parts[1]), parts[2]);
                // A rollback can bring back an account's former copy of a node that is now stored elsewhere.
                BareJid creator = creator(node.service(), node.name());
                if (creator == null || creator.equals(node.account())) {
                    nodes.add(node);
                }
            }
        }
        return nodes;
    }

    /**
     * Removes from the name index the pubsub nodes that deleted accounts had created at a pubsub service, so that the
     * names can be used again. The nodes themselves are deleted with those accounts.
     */
    public CompletionStage<Void> releaseNames(Predicate<String> isDeleted) {
        Change.Builder change = Change.of();
        List<Row> stale = tables.rows(NAMES).stream()
                .filter(row -> isDeleted.test(text(row)))
                .limit(PubSubLimits.MAX_NODES)
                .toList();
        stale.forEach(row -> change.delete(NAMES, row.key(), row.version()));
        return stale.isEmpty()
                ? CompletableFuture.completedFuture(null)
                : tables.commit(change.build()).thenCompose(outcome -> releaseNames(isDeleted));
    }

    /** Adds the writes with which the indexes lead to another account's copy of a node. */
    void move(Change.Builder change, Row name, PubSubNode copy) {
        String account = copy.creator().toString();
        change.put(NAMES, name.key(), account.getBytes(StandardCharsets.UTF_8), name.version());
        update(change, MEMBERS, account + "/" + name.key(), memberHashes(copy));
    }

    /** Adds the index updates for a transaction's writes to {@code change}. */
    void addTo(Change.Builder change, AccountPubSubTransaction transaction) throws StanzaErrorException {
        String account = transaction.account().toString();
        String hash = transaction.avatarHash();
        if (hash != null) {
            update(change, AVATARS, account, hash.getBytes(StandardCharsets.UTF_8));
        }
        for (AccountPubSubTransaction.NodeChange each : transaction.nodeChanges()) {
            PubSubNode node = each.node();
            update(
                    change,
                    MEMBERS,
                    account + "/" + nameKey(each.service(), each.name()),
                    node == null ? new byte[0] : memberHashes(node));
            if (!each.service().equals(transaction.account())) {
                updateName(change, nameKey(each.service(), each.name()), account, node != null);
            }
        }
    }

    private void updateName(Change.Builder change, String key, String account, boolean exists)
            throws StanzaErrorException {
        Row row = tables.get(NAMES, key);
        boolean isOwn = row != null && text(row).equals(account);
        if (!exists) {
            if (row != null && isOwn) {
                change.delete(NAMES, key, row.version());
            }
        } else if (row == null) {
            if (!tables.hasFewerRows(NAMES, PubSubLimits.MAX_SERVICE_NODES)) {
                throw PubSubErrors.of(
                        Condition.RESOURCE_CONSTRAINT,
                        "max-nodes-exceeded",
                        "the service has reached its limit of " + PubSubLimits.MAX_SERVICE_NODES
                                + " nodes; contact the administrator");
            }
            change.put(NAMES, key, account.getBytes(StandardCharsets.UTF_8), Change.ABSENT);
        } else if (!isOwn) {
            throw new StanzaErrorException(Condition.CONFLICT, "a node with this name exists already");
        }
    }

    /** Writes a row if it differs. An empty value deletes the row. */
    private void update(Change.Builder change, String table, String key, byte[] value) {
        Row row = tables.get(table, key);
        if (value.length == 0) {
            if (row != null) {
                change.delete(table, key);
            }
        } else if (row == null || !Arrays.equals(row.value(), value)) {
            change.put(table, key, value);
        }
    }

    /**
     * Returns the hash codes under which a pubsub node's affiliated and subscribed JIDs are indexed. Each JID
     * contributes the hashes of its bare JID, its domain and the domain's first label. One of the last two
     * is the name of a call bridge if the JID belongs to one. When a bridge is deleted, its JIDs are found
     * by that name.
     */
    private static byte[] memberHashes(PubSubNode node) {
        int[] hashes = Stream.concat(node.affiliations().keySet().stream(), node.subscriptions().stream())
                .flatMap(member ->
                        Stream.of(member.bare().toString(), member.domain(), ComponentAddresses.label(member.domain())))
                .mapToInt(String::hashCode)
                .distinct()
                .sorted()
                .toArray();
        ByteBuffer bytes = ByteBuffer.allocate(hashes.length * Integer.BYTES);
        bytes.asIntBuffer().put(hashes);
        return bytes.array();
    }
}
