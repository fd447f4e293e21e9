package org.trestle.xmpp.route;

import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.session.UserSession;

/**
 * The hooks through which features take part in routing: filters, stanza IDs, archiving and carbon copies. Several
 * filters can be chained, but each of the other stages has at most one hook. A stage without a hook costs nothing.
 * Hooks are set while the features are installed and are read-only afterwards. They run on the sender's node and event
 * loop, and must not block.
 */
public final class RouteHooks {

    /**
     * The first stage, which decides whether a stanza is routed at all. The error that the server returns for a refused
     * stanza bypasses the filters.
     */
    @FunctionalInterface
    public interface Filter {
        /** Returns null to let the stanza pass. {@code source} is null for the server's own stanzas. */
        @Nullable
        Refusal filter(Stanza stanza, @Nullable StanzaSource source);
    }

    /** Decides whether a service may send a stanza on behalf of a user, whom the stanza itself may not name. */
    @FunctionalInterface
    public interface OriginatorFilter {
        /** Returns null to let the stanza pass. */
        @Nullable
        Refusal filter(Jid originator, Stanza stanza);
    }

    /**
     * The decision to block a stanza.
     *
     * @param error is returned to the sender, or is null to drop the stanza silently
     * @param isReported whether the operator sees the refusal; the decisions of users, such as block lists, are private
     */
    public record Refusal(@Nullable StanzaError error, boolean isReported) {
        public Refusal(@Nullable StanzaError error) {
            this(error, false);
        }
    }

    /** The second stage, which assigns the account's stanza ID (XEP-0359) to a message. */
    public interface Stamper {
        /**
         * Removes the elements that only the server may add, such as stanza IDs, from a message that a client or
         * component has sent to this account.
         */
        Message sanitized(Message message, BareJid account);

        /**
         * Adds a stanza ID (XEP-0359) to a message that may reach several resources, or be stored for a later session.
         * A message gets at most one such ID.
         */
        Message stamped(Message message, BareJid account);

        /**
         * Adds a stanza ID like {@link #stamped}, but derives it from the sender's sequence number. A message that is
         * resent therefore gets the same ID again.
         */
        Message stampedDeterministically(Message message, BareJid account, String sequence, int number);
    }

    /**
     * The third stage, which builds carbon copies for the resources that want them (see
     * {@link org.trestle.xmpp.session.SessionAvailabilityCodec}).
     */
    @FunctionalInterface
    public interface CarbonBuilder {
        /** Returns the payload of the carbon copy, or null if this message is not copied. */
        @Nullable
        Payload copy(Message message, Direction direction);
    }

    /** Whose resources a carbon copy is for. */
    public enum Direction {
        /** The carbon copy is for the other resources of the message's sender. */
        SENT,
        /** The carbon copy is for the other resources of the message's recipient. */
        RECEIVED
    }

    private @Nullable Filter admissionFilter;
    private @Nullable Filter filter;
    private @Nullable BiPredicate<Jid, Jid> blockLists;
    private @Nullable OriginatorFilter originatorFilter;
    private @Nullable Stamper stamp;
    private @Nullable CarbonBuilder carbons;
    private @Nullable MessageArchiver archiver;
    private @Nullable ToIntFunction<String> lastRoomMessage;
    private ObjLongConsumer<UserSession> beforeLogDelivery = (session, index) -> {};
    private volatile @Nullable CommittedMessageRouter logRouter;

    /** Adds a filter, which is consulted if all earlier filters let a stanza pass. */
    public void filter(Filter hook) {
        filter = chain(filter, hook);
    }

    /**
     * Adds a filter that refuses whole classes of senders. Such filters run before all others, so that a refused sender
     * cannot learn from the error whether the recipient has also blocked it.
     */
    public void admissionFilter(Filter hook) {
        admissionFilter = chain(admissionFilter, hook);
    }

    private static Filter chain(@Nullable Filter before, Filter hook) {
        return before == null
                ? hook
                : (stanza, source) -> {
                    Refusal refusal = before.filter(stanza, source);
                    return refusal == null ? hook.filter(stanza, source) : refusal;
                };
    }

    /** Sets the test of whether the account of the first address blocks the second address. */
    public void blockLists(BiPredicate<Jid, Jid> hook) {
        requireUnset(blockLists);
        blockLists = hook;
    }

    /** Adds a filter, which is consulted if all earlier ones let a stanza pass. */
    public void originatorFilter(OriginatorFilter hook) {
        OriginatorFilter before = originatorFilter;
        originatorFilter = before == null
                ? hook
                : (originator, stanza) -> {
                    Refusal refusal = before.filter(originator, stanza);
                    return refusal == null ? hook.filter(originator, stanza) : refusal;
                };
    }

    @Nullable
    Refusal applyOriginatorFilter(Jid originator, Stanza stanza) {
        OriginatorFilter hook = originatorFilter;
        return hook == null ? null : hook.filter(originator, stanza);
    }

    /** Returns whether the account of the recipient blocks the sender (XEP-0191). */
    public boolean blocks(Jid recipient, Jid sender) {
        BiPredicate<Jid, Jid> hook = blockLists;
        return hook != null && hook.test(recipient, sender);
    }

    /**
     * Sets the hook that assigns stanza IDs.
     *
     * @throws IllegalStateException if another feature has already set this hook
     */
    public void stamp(Stamper hook) {
        requireUnset(stamp);
        stamp = hook;
    }

    public void carbons(CarbonBuilder hook) {
        requireUnset(carbons);
        carbons = hook;
    }

    /** Sets the lookup of the sequence number of a session's last room message in the log, which returns 0 for none. */
    public void lastRoomMessage(ToIntFunction<String> hook) {
        requireUnset(lastRoomMessage);
        lastRoomMessage = hook;
    }

    int lastRoomMessageOf(String session) {
        ToIntFunction<String> hook = lastRoomMessage;
        return hook == null ? 0 : hook.applyAsInt(session);
    }

    public void archiver(MessageArchiver hook) {
        requireUnset(archiver);
        archiver = hook;
    }

    @Nullable
    MessageArchiver archiver() {
        return archiver;
    }

    /** Adds a hook that runs on a session's event loop before the session gets an archived message. */
    public void beforeLogDelivery(ObjLongConsumer<UserSession> hook) {
        ObjLongConsumer<UserSession> earlier = beforeLogDelivery;
        beforeLogDelivery = (session, index) -> {
            earlier.accept(session, index);
            hook.accept(session, index);
        };
    }

    ObjLongConsumer<UserSession> beforeLogDelivery() {
        return beforeLogDelivery;
    }

    void logRouter(CommittedMessageRouter router) {
        logRouter = router;
    }

    /**
     * Delivers an archived message to the sessions that this node serves. Must be called on every node while the
     * message's log entry is applied.
     *
     * @return false if none of the recipient's sessions, on any node, can receive the message
     */
    public boolean routeFromLog(CommittedMessage message) {
        CommittedMessageRouter router = logRouter;
        return router == null || router.route(message);
    }

    /**
     * Returns whether any of the recipient's {@code sessions} would get the original message, as opposed to a carbon
     * copy.
     */
    public static boolean hasRecipient(Message message, List<Binding> sessions) {
        Predicate<Binding> recipients = CommittedMessageRouter.recipients(message, sessions);
        for (int i = 0; i < sessions.size(); i++) {
            if (recipients.test(sessions.get(i))) {
                return true;
            }
        }
        return false;
    }

    private static void requireUnset(@Nullable Object hook) {
        if (hook != null) {
            throw new IllegalStateException("another feature has already set this routing hook");
        }
    }

    /** Applies the filters, for callers that deliver without the router. Returns null if the stanza may pass. */
    public @Nullable Refusal applyFilters(Stanza stanza, @Nullable StanzaSource source) {
        Filter first = admissionFilter;
        Refusal refusal = first == null ? null : first.filter(stanza, source);
        Filter hook = filter;
        return refusal != null || hook == null ? refusal : hook.filter(stanza, source);
    }

    /**
     * Returns the message without the elements that only the server may add, such as stanza IDs; see
     * {@link Stamper#sanitized}.
     */
    public Message sanitized(Message message, BareJid account) {
        Stamper hook = stamp;
        return hook == null ? message : hook.sanitized(message, account);
    }

    /**
     * Adds a stanza ID (XEP-0359) to a message that is not archived. If the account has an archive, the message is
     * returned unchanged, because the account's clients expect every stanza ID to refer to an archived message.
     */
    Message stamped(Message message, BareJid account) {
        Stamper hook = stamp;
        return hook == null || hasArchive(account) ? message : hook.stamped(message, account);
    }

    boolean hasArchive(BareJid account) {
        MessageArchiver archives = archiver;
        return archives != null && archives.hasArchive(account);
    }

    /**
     * Adds a stanza ID to a message that is about to be stored. If the message has a sequence number, the ID is derived
     * from it, so that the store recognizes a duplicate that is resent after a failover.
     */
    Message stampedForStorage(Message message, BareJid account, Envelope envelope) {
        Stamper hook = stamp;
        if (hook == null) {
            return message;
        }
        return envelope.sequenceNumber() == 0
                ? hook.stamped(message, account)
                : hook.stampedDeterministically(message, account, envelope.session(), envelope.sequenceNumber());
    }

    @Nullable
    CarbonBuilder carbons() {
        return carbons;
    }
}
