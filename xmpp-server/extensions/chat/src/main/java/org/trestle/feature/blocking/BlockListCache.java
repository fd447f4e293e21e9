package org.trestle.feature.blocking;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.route.RouteHooks;
import org.trestle.xmpp.session.UserSession;

/**
 * This node's cache of all non-empty block lists. It is consulted for every stanza, so the common cases are cheap: a
 * single check if no account blocks anyone, and two map lookups if neither the sender nor the recipient has a block
 * list.
 */
final class BlockListCache implements RouteHooks.Filter {
    /** The replicated table of block lists, keyed by bare JID. */
    static final String TABLE = Accounts.DATA_TABLE_PREFIX + "blocking";

    private static final RouteHooks.Refusal SILENT = new RouteHooks.Refusal(null);
    private static final RouteHooks.Refusal UNAVAILABLE =
            new RouteHooks.Refusal(StanzaError.of(StanzaError.Condition.SERVICE_UNAVAILABLE));
    private static final RouteHooks.Refusal BLOCKED = new RouteHooks.Refusal(new StanzaError(
            StanzaError.Type.CANCEL,
            StanzaError.Condition.NOT_ACCEPTABLE,
            null,
            Element.of("blocked", "urn:xmpp:blocking:errors").build()));

    private final Map<String, BlockList> lists = new ConcurrentHashMap<>();
    private final Tables tables;

    BlockListCache(Tables tables) {
        this.tables = tables;
    }

    /** Watches the table, and calls {@code changed} for each change with the old and the new row. */
    ListenerRegistration watch(BiConsumer<@Nullable Row, @Nullable Row> changed) {
        ListenerRegistration subscription = tables.watch(TABLE, (before, after) -> {
            refresh(after == null ? before : after);
            changed.accept(before, after);
        });
        tables.rows(TABLE).forEach(this::refresh);
        return subscription;
    }

    /**
     * Updates the cached list of the account that {@code hint} belongs to. The row is read from the table again,
     * because reads and change events may arrive in any order and {@code hint} may be out of date.
     */
    private void refresh(@Nullable Row hint) {
        if (hint != null) {
            lists.compute(hint.key(), (account, old) -> {
                Row now = tables.get(TABLE, account);
                return now == null ? null : BlockList.of(now);
            });
        }
    }

    @Override
    public RouteHooks.@Nullable Refusal filter(Stanza stanza, @Nullable StanzaSource source) {
        if (lists.isEmpty()) {
            return null;
        }
        Jid from = stanza.from();
        Jid to = stanza.to();
        if (from == null || to == null) {
            return null;
        }
        if (blocks(to, from)) {
            return stanza instanceof Presence ? SILENT : UNAVAILABLE;
        }
        return blocks(from, to) ? outbound(stanza, to, source) : null;
    }

    /**
     * Returns whether the account of {@code owner} blocks {@code other}. An account's own resources and its server are
     * never blocked.
     */
    boolean blocks(Jid owner, Jid other) {
        if (owner.local() == null) {
            return false;
        }
        BlockList list = lists.get(owner.bare().toString());
        return list != null
                && list.blocks(other)
                && !other.bare().equals(owner.bare())
                && (other.local() != null || !other.domain().equals(owner.domain()));
    }

    /**
     * Decides how to refuse a stanza from an account to a JID that the account blocks. A stanza that the client sent
     * gets an error. Presence that the server generates for the account is dropped silently. The exception is the
     * unavailable presence that follows a new block, which is let through.
     */
    private static RouteHooks.@Nullable Refusal outbound(Stanza stanza, Jid to, @Nullable StanzaSource source) {
        if (stanza instanceof Presence presence) {
            if (presence.type() == Presence.Type.UNAVAILABLE && source == null) {
                return null;
            }
            boolean broadcast = presence.type() == Presence.Type.AVAILABLE
                    && !(source instanceof UserSession session
                            && session.presenceState().hasDirectedPresenceTo(to));
            return broadcast || source == null ? SILENT : BLOCKED;
        }
        return BLOCKED;
    }
}
