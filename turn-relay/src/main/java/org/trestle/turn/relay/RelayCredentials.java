package org.trestle.turn.relay;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.TransportAddress;
import org.trestle.base.budget.Principal;
import org.trestle.turn.stun.PasswordAlgorithm;

/**
 * Looks up the credentials of users. It is called on the event loop for each authenticated request, so it must answer
 * from local memory without blocking. A revocation applies from the next request on. Thread-safe.
 */
public interface RelayCredentials {

    /** Looks up a user by name. {@code username} is the raw attribute value and may contain any bytes. */
    LookupResult byName(byte[] username);

    /** Looks up a user by USERHASH (32 bytes; RFC 8489 section 14.4). */
    LookupResult byHash(byte[] userHash);

    /**
     * Returns whether {@link #byHash} can find every user. The relay offers username anonymity (RFC 8489) only if this
     * is true, because clients then always send USERHASH instead of USERNAME.
     */
    default boolean supportsUserHash() {
        return false;
    }

    /**
     * Returns the explanation to log when a request names a known user but is not signed with any of that user's keys.
     * An empty string selects the default explanation. The text must contain no secrets.
     */
    default String mismatch(String username) {
        return "";
    }

    /**
     * Returns whether the login that obtained this username has been revoked. The relay asks periodically for each
     * allocation, because a client can relay media for minutes without sending a request.
     */
    default boolean hasRevokedLogin(String username) {
        return false;
    }

    /** The result of a lookup. */
    sealed interface LookupResult permits KnownUser, UnknownUser {}

    /**
     * A known user.
     *
     * @param username the value of USERNAME; the allocation belongs to this name, and requests with another name get
     *     441
     * @param payer the principal to which quotas apply; its name is, for example, the username without its expiry
     * @param keys the valid keys in the order in which they are tried, most likely first
     * @param retired keys that are no longer valid but can explain a refusal, each with its reason
     * @param expiresAtMillis the wall clock time in milliseconds at which allocations with this credential must end;
     *     {@link Long#MAX_VALUE} if they may be refreshed for as long as the credential is known
     */
    record KnownUser(String username, Principal payer, List<Key> keys, List<RetiredKey> retired, long expiresAtMillis)
            implements LookupResult {
        /**
         * Returns a user whose credential has expired. Such a user may keep using existing allocations, but may not
         * create anything that counts against a quota.
         */
        static KnownUser expired(String username, Key key) {
            return new KnownUser(username, Principal.component(username), List.of(key), List.of(), Long.MAX_VALUE);
        }

        /** Returns the name under which the user's allocations are listed. */
        public String account() {
            return payer.name().isEmpty() ? username : payer.name();
        }

        /**
         * Returns the principal that is charged for an allocation of this client. A username that is only an expiry identifies
         * nobody, and all who log in within a second get the same one. It therefore has a quota in each network. So
         * has a call bridge's username, which any number of its participants may share.
         */
        public Principal payerAt(TransportAddress client) {
            if (payer.isClientsOfBridge()) {
                return Principal.clientsOfBridge(
                        payer.name() + " at " + PerAddressLimiter.keyOf(client),
                        payer.groups().get(0));
            }
            return payer.name().isEmpty()
                    ? Principal.component(username + " at " + PerAddressLimiter.keyOf(client))
                    : payer;
        }
    }

    /**
     * The result of a lookup that found no valid credentials for a username.
     *
     * @param reason the cause of the refusal, which is normally logged together with {@code detail}
     * @param retired keys that are no longer valid. If the request was signed with one of them, that key's reason is
     *     logged instead of {@code reason}.
     */
    record UnknownUser(RelayRefusal reason, String detail, List<RetiredKey> retired) implements LookupResult {}

    /**
     * A credential key that is no longer valid, for example after a key rotation, together with the reason to log. A
     * key that has merely expired can still refresh existing allocations, but cannot create new ones.
     */
    record RetiredKey(Key key, RelayRefusal reason, String detail) {}

    /** The long-term credential keys derived from one password. */
    interface Key {

        /** Returns the label for logs and counters, for example {@code epoch 7}. It is never secret. */
        String label();

        /**
         * Returns the key for {@code algorithm}, or null if it cannot be derived. The caller must not modify the array.
         */
        byte @Nullable [] bytes(PasswordAlgorithm algorithm);
    }
}
