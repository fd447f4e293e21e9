package org.trestle.feature.pubsub.store;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.pubsub.model.PubSubEvent;
import org.trestle.feature.pubsub.model.PubSubNode;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.store.StoreWrite;

/**
 * A transaction on one account's stored pubsub data. It collects the writes and the event notifications of one request.
 *
 * <p>Reads look synchronous but never block. Reading a record that has not been loaded aborts the {@link Work};
 * {@link PubSubStore} loads the record and runs the work again with a new transaction. The work also runs again if its
 * commit conflicts with another one. It must therefore have no side effects outside the transaction.
 */
public final class AccountPubSubTransaction {
    /** Computes the result of a request, and its writes and events. */
    @FunctionalInterface
    public interface Work<T> {
        T run(AccountPubSubTransaction transaction) throws StanzaErrorException;
    }

    /** The state of a pubsub node after this transaction has changed it. {@code node} is null if it was deleted. */
    record NodeChange(Jid service, String name, @Nullable PubSubNode node) {}

    private final BareJid account;
    private final RecordCache cache;
    private final DelegatedAffiliations delegations;
    private final long nowMillis;

    private final Set<String> deletedPrefixes = new LinkedHashSet<>();
    private final Set<String> deletedKeys = new TreeSet<>();
    private final NavigableMap<String, byte[]> puts = new TreeMap<>();

    private final List<PubSubEvent> events = new ArrayList<>();
    private final Map<String, NodeChange> nodeChanges = new LinkedHashMap<>();
    private @Nullable String avatarHash;
    private boolean bookmarksChanged;

    AccountPubSubTransaction(BareJid account, RecordCache cache, DelegatedAffiliations delegations, long nowMillis) {
        this.delegations = delegations;
        this.account = account;
        this.cache = cache;
        this.nowMillis = nowMillis;
    }

    public BareJid account() {
        return account;
    }

    public long nowMillis() {
        return nowMillis;
    }

    /** Returns the keys that start with the prefix, in order, with the sizes of their values. */
    public NavigableMap<String, Integer> list(String prefix) {
        NavigableMap<String, Integer> sizes = cache.list(prefix);
        sizes.keySet().removeIf(this::isDeleted);
        RecordCache.withPrefix(puts, prefix).forEach((key, value) -> sizes.put(key, value.length));
        return sizes;
    }

    /**
     * Loads several records with one query. Otherwise each {@link #get} of a record that is not loaded would abort and
     * restart the transaction.
     */
    public void load(List<String> keys) {
        cache.load(keys.stream().filter(key -> !puts.containsKey(key)).toList());
    }

    public byte @Nullable [] get(String key) {
        byte[] written = puts.get(key);
        return written != null || isDeleted(key) ? written : cache.get(key);
    }

    PubSubNode decodeNode(String name, byte[] value) {
        return delegations.decode(name, account, value);
    }

    private boolean isDeleted(String key) {
        return deletedKeys.contains(key) || deletedPrefixes.stream().anyMatch(key::startsWith);
    }

    public void put(String key, byte[] value) {
        // Skip the write if the value is unchanged. Reading the old value is needed anyway, so that the store can
        // subtract its size from the account's quota usage.
        if (!Arrays.equals(get(key), value)) {
            puts.put(key, value);
        }
    }

    public void delete(String key) {
        puts.remove(key);
        if (cache.contains(key)) {
            deletedKeys.add(key);
        }
    }

    /** Deletes all records whose keys start with the prefix. */
    public void deleteAll(String prefix) {
        RecordCache.withPrefix(puts, prefix).clear();
        if (!cache.list(prefix).isEmpty()) {
            deletedPrefixes.add(prefix);
        }
    }

    /** Adds an event that is sent after the commit. */
    public void emit(PubSubEvent event) {
        events.add(event);
    }

    /** Returns whether the transaction has changed the items of the native bookmark node. */
    public boolean hasChangedBookmarks() {
        return bookmarksChanged && hasWrites();
    }

    void markBookmarksChanged() {
        bookmarksChanged = true;
    }

    void nodeChanged(Jid service, String name, @Nullable PubSubNode node) {
        nodeChanges.put(service.toString() + NodeRepository.SEPARATOR + name, new NodeChange(service, name, node));
    }

    /** Records the hash of the account's avatar, which is empty if there is no avatar any more. */
    void avatarChanged(String hash) {
        avatarHash = hash;
    }

    List<PubSubEvent> events() {
        return events;
    }

    Collection<NodeChange> nodeChanges() {
        return nodeChanges.values();
    }

    /**
     * Returns the new avatar hash that this transaction has set. The result is empty if the avatar was removed, and
     * null if it is unchanged.
     */
    @Nullable
    String avatarHash() {
        return avatarHash;
    }

    boolean hasWrites() {
        return !(puts.isEmpty() && deletedKeys.isEmpty() && deletedPrefixes.isEmpty());
    }

    /**
     * Adds the transaction's writes to {@code write}. They are applied only if none of the records that the transaction
     * has read has changed.
     */
    void addTo(StoreWrite write) {
        String owner = account.toString();
        cache.pages().forEach(write::ifUnchanged);
        deletedPrefixes.forEach(prefix -> write.deletePrefix(owner, prefix));
        deletedKeys.stream().filter(key -> !puts.containsKey(key)).forEach(key -> write.delete(owner, key));
        puts.forEach((key, value) -> write.put(owner, key, value));
    }
}
