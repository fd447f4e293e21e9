package org.trestle.xmpp.policy;

import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.IpRateLimitKey;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.BareJid;

/**
 * The IP addresses from which infrastructure accounts, such as the Jitsi focus, have logged in. A connection is
 * admitted before its client has authenticated, so these clients can be recognized only by their IP address. The table
 * is replicated because the focus connects to a different node after a failover. Thread-safe.
 */
public final class ServiceAccountIpAddressStore implements Predicate<InetAddress>, AutoCloseable {
    /** The key is the account's bare JID. The value lists its most recent addresses, newest first, separated by spaces. */
    private static final String TABLE = "of-account.reserved-addresses";

    private static final int MAX_PER_ACCOUNT = 16;

    private final Map<String, List<String>> byAccount = new ConcurrentHashMap<>();
    private final ListenerRegistration changes;

    public ServiceAccountIpAddressStore(Tables tables) {
        changes = tables.watch(TABLE, (before, after) -> {
            if (after != null) {
                byAccount.put(after.key(), addresses(after));
            } else if (before != null) {
                byAccount.remove(before.key());
            }
        });
        tables.rows(TABLE).forEach(row -> byAccount.putIfAbsent(row.key(), addresses(row)));
    }

    /**
     * Records an address from which the account has logged in, unless it is already recorded. If two nodes record
     * addresses for one account concurrently, one write loses, and its address is recorded at the next login from
     * there.
     */
    public static CompletionStage<?> record(Tables tables, BareJid account, InetAddress peer) {
        Row row = tables.get(TABLE, account.toString());
        List<String> addresses = new ArrayList<>(addresses(row));
        String address = IpRateLimitKey.of(peer);
        if (addresses.contains(address)) {
            return CompletableFuture.completedFuture(null);
        }
        addresses.add(0, address);
        byte[] value = String.join(" ", addresses.subList(0, Math.min(addresses.size(), MAX_PER_ACCOUNT)))
                .getBytes(StandardCharsets.US_ASCII);
        return tables.commit(Change.of()
                .put(TABLE, account.toString(), value, row == null ? Change.ABSENT : row.version())
                .build());
    }

    private static List<String> addresses(@Nullable Row row) {
        return row == null ? List.of() : List.of(new String(row.value(), StandardCharsets.US_ASCII).split(" "));
    }

    @Override
    public boolean test(InetAddress peer) {
        if (byAccount.isEmpty()) {
            return false;
        }
        String address = IpRateLimitKey.of(peer);
        return byAccount.values().stream().anyMatch(addresses -> addresses.contains(address));
    }

    @Override
    public void close() {
        changes.close();
    }
}
