package org.trestle.admin.web.login;

import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.Digests;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/**
 * Stores the login sessions of browsers for all nodes, keyed by a hash of the session token. Without a quorum, a new
 * session is stored only on this node, so that operators can still log in to diagnose the problem. Thread-safe.
 */
final class WebSessionStore {
    /** The session lifetime, long enough for a working day. */
    static final Duration LIFETIME = Duration.ofHours(12);

    /** The maximum number of sessions. At the limit, the oldest session is ended. */
    static final int MAX_SESSIONS = 1000;

    /** The maximum number of sessions per account, so that one account cannot evict the sessions of others. */
    static final int MAX_SESSIONS_PER_ACCOUNT = 50;

    /**
     * The name of the replicated table of login sessions, keyed by token hash. The leading dot means that a node may
     * discard its rows in this table when it joins another cluster.
     */
    static final String TABLE = ".page-sessions";

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);
    private static final int TOKEN_BYTES = 32;

    private final Tables tables;
    private final BooleanSupplier serving;
    private final InstantSource clock;
    private final SecureRandom random = new SecureRandom();
    // The sessions stored only on this node, in insertion order, which is also the order of expiry.
    private final Map<String, Session> localSessions = new LinkedHashMap<>();

    /**
     * A login session.
     *
     * @param jid the account, as a bare JID or an operator name
     * @param password a value that changes whenever the account's password changes
     */
    record Session(String jid, String password, Instant end, SessionOrigin origin) {}

    private record StoredSession(String key, Session session) {}

    /**
     * A newly created session.
     *
     * @param token the token that the browser must present
     * @param replicated whether the session was replicated to the other nodes
     */
    record NewSession(String token, boolean replicated) {}

    /** @param serving whether this node has a quorum, which is required for writes */
    WebSessionStore(Tables tables, BooleanSupplier serving, InstantSource clock) {
        this.tables = tables;
        this.serving = serving;
        this.clock = clock;
    }

    CompletionStage<NewSession> begin(String jid, String password, SessionBinding binding, SessionOrigin origin) {
        Session session = new Session(jid, password, clock.instant().plus(LIFETIME), origin);
        if (!serving.getAsBoolean()) {
            return CompletableFuture.completedFuture(beginLocally(session, binding));
        }
        String token = token(binding);
        return tables.commit(insertion(key(token), session))
                .thenApply(done -> new NewSession(token, true))
                .exceptionally(unwritten -> beginLocally(session, binding));
    }

    /** Returns a change that adds the new session and deletes expired and surplus sessions. */
    private Change insertion(String key, Session session) {
        Change.Builder change = Change.of().put(TABLE, key, encode(session));
        List<StoredSession> others = new ArrayList<>();
        for (Row row : tables.rows(TABLE)) {
            Session other = decode(row);
            if (other == null || isExpired(other)) {
                change.delete(TABLE, row.key());
            } else {
                others.add(new StoredSession(row.key(), other));
            }
        }
        others.sort(Comparator.comparing(other -> other.session().end()));
        long own = others.stream().filter(other -> sameAccount(session, other)).count();
        long ownSurplus = Math.max(0, own + 1 - MAX_SESSIONS_PER_ACCOUNT);
        long surplus = others.size() + 1 - ownSurplus - MAX_SESSIONS;
        for (StoredSession other : others) {
            if (ownSurplus > 0 && sameAccount(session, other)) {
                ownSurplus--;
                change.delete(TABLE, other.key());
            } else if (surplus > 0) {
                surplus--;
                change.delete(TABLE, other.key());
            }
        }
        return change.build();
    }

    private static boolean sameAccount(Session session, StoredSession other) {
        return other.session().jid().equals(session.jid());
    }

    /**
     * Creates a session that is stored only on this node. It always gets a new token, even after a failed attempt to
     * replicate the session, because a commit that timed out may still be applied later.
     */
    private NewSession beginLocally(Session session, SessionBinding binding) {
        String token = token(binding);
        synchronized (localSessions) {
            Iterator<Session> oldest = localSessions.values().iterator();
            while (oldest.hasNext() && (isExpired(oldest.next()) || localSessions.size() >= MAX_SESSIONS)) {
                oldest.remove();
            }
            localSessions.put(key(token), session);
        }
        return new NewSession(token, false);
    }

    /** Returns the unexpired session for a token, or null. */
    @Nullable
    Session find(String token) {
        String key = key(token);
        Row row = tables.get(TABLE, key);
        Session found;
        if (row == null) {
            synchronized (localSessions) {
                found = localSessions.get(key);
            }
        } else {
            found = decode(row);
        }
        return found == null || isExpired(found) ? null : found;
    }

    /** Ends a session. The result completes when all reachable nodes have removed it. */
    CompletionStage<Void> end(String token) {
        String key = key(token);
        synchronized (localSessions) {
            localSessions.remove(key);
        }
        return delete(tables.get(TABLE, key) == null ? List.of() : List.of(key));
    }

    /** Like {@link #end(String)}, but also ends the sessions that the same browser may have at other addresses. */
    CompletionStage<Void> endInBrowser(String token) {
        Session session = find(token);
        if (session == null) {
            return end(token);
        }
        String key = key(token);
        Predicate<Session> isTwin =
                other -> other.jid().equals(session.jid()) && session.origin().mayShareBrowserWith(other.origin());
        synchronized (localSessions) {
            localSessions.remove(key);
            localSessions.values().removeIf(isTwin);
        }
        List<String> ended = new ArrayList<>();
        for (Row row : tables.rows(TABLE)) {
            Session other = decode(row);
            if (row.key().equals(key) || (other != null && isTwin.test(other))) {
                ended.add(row.key());
            }
        }
        return delete(ended);
    }

    private CompletionStage<Void> delete(List<String> ended) {
        if (ended.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        Change.Builder change = Change.of();
        ended.forEach(each -> change.delete(TABLE, each));
        return tables.commit(change.build())
                .thenCompose(done -> tables.awaitAppliedEverywhere(Tables.ALL_SLOW_MEMBERS));
    }

    private boolean isExpired(Session session) {
        Instant now = clock.instant();
        // A session that ends much too late began while the time was wrong.
        return !session.end().isAfter(now) || session.end().isAfter(now.plus(LIFETIME.multipliedBy(2)));
    }

    private static byte[] encode(Session session) {
        return FORMAT.write(out -> {
            out.writeUTF(session.jid());
            out.writeUTF(session.password());
            out.writeLong(session.end().toEpochMilli());
            // Earlier releases ignore what follows.
            out.writeUTF(session.origin().host());
            out.writeUTF(session.origin().browser());
        });
    }

    /** Decodes a session. Returns null for an unreadable row, so that a corrupt row never grants access. */
    private static @Nullable Session decode(Row row) {
        try {
            return FORMAT.read(
                    row.value(),
                    in -> new Session(
                            in.readUTF(),
                            in.readUTF(),
                            Instant.ofEpochMilli(in.readLong()),
                            in.available() == 0
                                    ? SessionOrigin.UNKNOWN
                                    : new SessionOrigin(in.readUTF(), in.readUTF())));
        } catch (UnreadableDataException damaged) {
            return null;
        }
    }

    private String token(SessionBinding binding) {
        byte[] octets = new byte[TOKEN_BYTES];
        random.nextBytes(octets);
        return Base64.getUrlEncoder().withoutPadding().encodeToString(octets) + binding.suffix();
    }

    /** Hashes a token, so that the timing of a lookup reveals nothing about valid tokens. */
    private static String key(String token) {
        return Digests.sha256Hex(token);
    }
}
