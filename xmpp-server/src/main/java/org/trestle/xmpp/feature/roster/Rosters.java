package org.trestle.xmpp.feature.roster;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BinaryOperator;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.budget.NodeMemory;
import org.trestle.xmpp.feature.Turns;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.Unwritten;
import org.trestle.xmpp.stanza.StanzaError;
import org.trestle.xmpp.stanza.StanzaError.Condition;

/**
 * Stores the rosters of all accounts, one replicated row each, so that the row's version is the roster version (RFC
 * 6121 2.6). A change is one conditional command for both affected rosters. After a concurrent change it is recomputed
 * and retried, so no update is lost. Thread-safe.
 */
final class Rosters {
    /** Its rows are deleted with their accounts. */
    static final String TABLE = Accounts.BELONGINGS + "rosters";

    private static final int CACHE_HEAP_PERCENT = 1;

    /** The maximum number of attempts for a change. */
    static final int ATTEMPTS = 50;

    /** Computes an update from two rosters, which have no notices. */
    @FunctionalInterface
    interface Plan {
        Draft draft(Roster acting, Roster other);
    }

    /** A roster and the version of its row, which is zero if there is no row. */
    record Held(long version, Roster roster) {}

    private static final Held NONE = new Held(Change.ABSENT, Roster.EMPTY);

    private final Tables tables;
    private final RosterLimits limits;
    private final RosterMeters meters;
    private final Turns actors = new Turns();
    private final Turns contacts = new Turns();
    private final RosterCache cache = new RosterCache(NodeMemory.heapPercent(CACHE_HEAP_PERCENT));

    Rosters(Tables tables, RosterLimits limits, RosterMeters meters) {
        this.tables = tables;
        this.limits = limits;
        this.meters = meters;
    }

    /** Returns this node's current view of the roster. It is empty if the row is missing or unreadable. */
    Held of(BareJid account) {
        Row row = tables.get(TABLE, account.toString());
        if (row == null) {
            return NONE;
        }
        Held held = held(account, row);
        return held == null ? new Held(row.version(), Roster.EMPTY) : held;
    }

    /** Decodes the row, or returns null if it is unreadable. */
    @Nullable
    Held held(BareJid account, Row row) {
        Held cached = cache.get(account);
        if (cached != null && cached.version == row.version()) {
            return cached;
        }
        Held held;
        try {
            held = new Held(row.version(), RosterCodec.decode(row.value()));
        } catch (IllegalArgumentException unreadable) {
            meters.unreadable();
            return null;
        }
        if (cached == null || cached.version < held.version) {
            cache.put(account, held, row.value().length);
        }
        return held;
    }

    void forget(BareJid account) {
        cache.remove(account);
    }

    /**
     * Changes one or two rosters.
     *
     * @param other the account whose roster is changed in the same command, or null
     * @return the update that was committed or refused; the stage never fails
     */
    CompletionStage<Draft> change(BareJid acting, @Nullable BareJid other, Plan plan) {
        return change(acting, other, plan, tables::commit);
    }

    /** The same for a stanza of a client. Neither the change nor a retry takes effect after the session has failed over. */
    CompletionStage<Draft> change(ClientSession sender, @Nullable BareJid other, Plan plan) {
        return change(sender.address().bareJid(), other, plan, change -> sender.commit(tables, change));
    }

    private interface Committer {
        CompletionStage<Tables.Outcome> commit(Change change);
    }

    private CompletionStage<Draft> change(BareJid acting, @Nullable BareJid other, Plan plan, Committer committer) {
        return actors.take(
                acting,
                () -> contacts.take(other == null ? acting : other, () -> attempt(acting, other, plan, committer, 1)));
    }

    private CompletionStage<Draft> attempt(
            BareJid acting, @Nullable BareJid other, Plan plan, Committer committer, int number) {
        Row mine = tables.get(TABLE, acting.toString());
        Row theirs = other == null ? null : tables.get(TABLE, other.toString());
        Held held = mine == null ? NONE : held(acting, mine);
        Held others = theirs == null || other == null ? NONE : held(other, theirs);
        if (held == null || others == null) {
            return refused(StanzaError.of(Condition.INTERNAL_SERVER_ERROR, "the roster cannot be read"));
        }
        Draft draft = plan.draft(held.roster.quiet(), others.roster.quiet());
        if (draft.refusal() != null) {
            return CompletableFuture.completedFuture(draft);
        }
        Write one = write(acting, held, draft.acting());
        Write two = other == null ? null : write(other, others, draft.other());
        StanzaError tooMuch = one != null && one.refusal != null ? one.refusal : two == null ? null : two.refusal;
        if (tooMuch != null) {
            return refused(tooMuch);
        }
        Change.Builder change = Change.of();
        BinaryOperator<@Nullable Write> order = (first, second) -> draft.otherFirst() ? second : first;
        add(change, order.apply(one, two));
        add(change, order.apply(two, one));
        Change built = change.build();
        return built.ops().isEmpty()
                ? CompletableFuture.completedFuture(draft)
                : commit(committer, built, draft, () -> attempt(acting, other, plan, committer, number + 1), number);
    }

    /** A row to write, or the reason why it must not be written. */
    private record Write(
            BareJid account,
            byte[] value,
            long expected,
            @Nullable StanzaError refusal) {}

    private static void add(Change.Builder change, @Nullable Write write) {
        if (write != null) {
            change.put(TABLE, write.account.toString(), write.value, write.expected);
        }
    }

    /**
     * Returns the error that applying {@code change} to the account's roster would cause in this node's view, or null.
     */
    @Nullable
    StanzaError refusal(BareJid account, UnaryOperator<Roster> change) {
        Held held = of(account);
        Write write = write(account, held, change.apply(held.roster.quiet()));
        return write == null ? null : write.refusal;
    }

    private @Nullable Write write(BareJid account, Held held, Roster next) {
        if (next.notices().isEmpty() && next.hasSameContacts(held.roster)) {
            return null;
        }
        byte[] value = RosterCodec.encode(next);
        return new Write(account, value, held.version, refusal(held.roster, next, value.length));
    }

    private @Nullable StanzaError refusal(Roster before, Roster next, int bytes) {
        if (next.items() > limits.items() && next.items() > before.items()) {
            return tooMuch(RosterMeters.Limit.ITEMS, limits.items() + " contacts");
        }
        if (next.requests() > limits.requests() && next.requests() > before.requests()) {
            return tooMuch(RosterMeters.Limit.REQUESTS, limits.requests() + " pending subscription requests");
        }
        if (bytes > limits.bytes() && bytes > RosterCodec.encode(before).length) {
            return tooMuch(RosterMeters.Limit.BYTES, limits.bytes() + " bytes");
        }
        return null;
    }

    private StanzaError tooMuch(RosterMeters.Limit limit, String most) {
        meters.refused(limit);
        return StanzaError.of(
                Condition.RESOURCE_CONSTRAINT,
                "a roster holds at most " + most + ": add fewer contacts, or remove some");
    }

    private interface Again {
        CompletionStage<Draft> attempt();
    }

    private CompletionStage<Draft> commit(Committer committer, Change change, Draft draft, Again again, int number) {
        meters.change();
        return committer
                .commit(change)
                .handle((outcome, failed) -> {
                    if (failed == null && outcome.applied()) {
                        return CompletableFuture.completedStage(draft);
                    }
                    if (failed == null && number < ATTEMPTS) {
                        meters.conflict();
                        return again.attempt();
                    }
                    meters.failure();
                    return refused(Unwritten.error(failed, "the cluster did not commit this change; try again"));
                })
                .thenCompose(it -> it);
    }

    private static CompletionStage<Draft> refused(StanzaError error) {
        return CompletableFuture.completedStage(Draft.refused(error));
    }
}
