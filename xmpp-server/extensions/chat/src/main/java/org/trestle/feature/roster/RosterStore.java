package org.trestle.feature.roster;

import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.accounts.Accounts;
import org.trestle.base.budget.NodeMemory;
import org.trestle.base.budget.ObjectShare;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.OptimisticUpdate;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.xmpp.feature.AccountTaskQueue;
import org.trestle.xmpp.policy.CommitFailureStanzaErrors;
import org.trestle.xmpp.session.UserSession;

/**
 * Stores the rosters of all accounts. Each roster is one replicated row, and the row's version serves as the roster
 * version (RFC 6121 2.6). A change that affects two rosters updates both in one conditional log command. After a
 * conflict with a concurrent change, it is recomputed and retried, so no update is lost. Thread-safe.
 */
final class RosterStore {
    private static final Logger LOG = LoggerFactory.getLogger(RosterStore.class);

    /** The replicated table of rosters. Its rows are deleted with their accounts. */
    static final String TABLE = Accounts.DATA_TABLE_PREFIX + "rosters";

    private static final int CACHE_HEAP_PERCENT = 1;

    /**
     * Computes a roster update from the current rosters of two parties: the account that requests the change, and its
     * contact. Any subscription stanzas that earlier changes attached to these rosters have been removed.
     */
    @FunctionalInterface
    interface Plan {
        RosterUpdate draft(Roster acting, Roster other);
    }

    /** A roster and the version of its row, which is zero if there is no row. */
    record VersionedRoster(long version, Roster roster) {}

    private static final VersionedRoster NONE = new VersionedRoster(Change.ABSENT, Roster.EMPTY);

    private final Tables tables;
    private final RosterLimits limits;
    private final RosterMeters meters;
    private final Predicate<Jid> hasFreeIdentity;
    private final SharedGroups groups;
    private final AccountTaskQueue actors = new AccountTaskQueue();
    private final AccountTaskQueue contacts = new AccountTaskQueue();
    private final RosterCache cache = new RosterCache(NodeMemory.heapPercent(CACHE_HEAP_PERCENT));

    /** Creates a store for the operator's changes, which may use the whole of each roster. */
    RosterStore(Tables tables, RosterLimits limits, RosterMeters meters) {
        this(tables, limits, meters, jid -> false, SharedGroups.NONE);
    }

    /** @param hasFreeIdentity whether the subscription requests of an address are limited to an {@link ObjectShare} */
    RosterStore(
            Tables tables,
            RosterLimits limits,
            RosterMeters meters,
            Predicate<Jid> hasFreeIdentity,
            SharedGroups groups) {
        this.groups = groups;
        this.hasFreeIdentity = hasFreeIdentity;
        this.tables = tables;
        this.limits = limits;
        this.meters = meters;
    }

    /** Returns this node's current view of the roster. It is empty if the row is missing or unreadable. */
    VersionedRoster of(BareJid account) {
        Row row = tables.get(TABLE, account.toString());
        if (row == null) {
            return NONE;
        }
        VersionedRoster decoded = decoded(account, row);
        return decoded == null ? new VersionedRoster(row.version(), Roster.EMPTY) : decoded;
    }

    /** Returns the contacts that the account has through its groups, in addition to those of {@link #of}. */
    SharedContacts sharedOf(BareJid account) {
        return new SharedContacts(account, groups.of(account));
    }

    /**
     * Returns whether a bare JID is subscribed to the presence of an account. It parses no roster, because a login asks this
     * of all its contacts' rosters, which do not fit into the cache.
     */
    boolean isSubscriber(BareJid account, Jid contact) {
        if (sharedOf(account).contains(contact)) {
            return true;
        }
        Row row = tables.get(TABLE, account.toString());
        return row != null && RosterCodec.stateOf(row.value(), contact).from();
    }

    /** Decodes the row, or returns null if it is unreadable. */
    @Nullable
    VersionedRoster decoded(BareJid account, Row row) {
        VersionedRoster cached = cache.get(account);
        if (cached != null && cached.version == row.version()) {
            return cached;
        }
        VersionedRoster decoded;
        try {
            decoded = new VersionedRoster(row.version(), RosterCodec.decode(row.value()));
        } catch (IllegalArgumentException unreadable) {
            meters.unreadable();
            return null;
        }
        if (cached == null || cached.version < decoded.version) {
            cache.put(account, decoded, row.value().length);
        }
        return decoded;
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
    CompletionStage<RosterUpdate> change(BareJid acting, @Nullable BareJid other, Plan plan) {
        return change(acting, other, plan, tables::commit);
    }

    /**
     * Changes one or two rosters on behalf of a client. Neither the change nor a retry takes effect after the client's
     * session has failed over.
     */
    CompletionStage<RosterUpdate> change(UserSession sender, @Nullable BareJid other, Plan plan) {
        return change(sender.address().bareJid(), other, plan, change -> sender.commit(tables, change));
    }

    /**
     * Applies a stanza of a component or another server. It may answer one that another node has committed, and would have no effect
     * on an older roster, so this node first catches up with the log.
     */
    CompletionStage<RosterUpdate> changeLatest(BareJid account, Plan plan) {
        return actors.submit(
                account,
                () -> tables.barrier()
                        .handle((done, failure) -> account)
                        .thenCompose(
                                same -> contacts.submit(account, () -> commit(account, null, plan, tables::commit))));
    }

    private interface Committer {
        CompletionStage<Tables.Outcome> commit(Change change);
    }

    private CompletionStage<RosterUpdate> change(
            BareJid acting, @Nullable BareJid other, Plan plan, Committer committer) {
        return actors.submit(
                acting,
                () -> contacts.submit(other == null ? acting : other, () -> commit(acting, other, plan, committer)));
    }

    private OptimisticUpdate.Plan<RosterUpdate> attempt(BareJid acting, @Nullable BareJid other, Plan plan) {
        Row actingRow = tables.get(TABLE, acting.toString());
        Row otherRow = other == null ? null : tables.get(TABLE, other.toString());
        VersionedRoster decoded = actingRow == null ? NONE : decoded(acting, actingRow);
        VersionedRoster others = otherRow == null || other == null ? NONE : decoded(other, otherRow);
        if (decoded == null || others == null) {
            return refused(StanzaError.of(Condition.INTERNAL_SERVER_ERROR, "the roster cannot be read"));
        }
        RosterUpdate draft = plan.draft(decoded.roster.withoutNotices(), others.roster.withoutNotices());
        if (draft.refusal() != null) {
            return new OptimisticUpdate.Plan<>(null, draft);
        }
        Write one = write(acting, decoded, draft.acting());
        Write two = other == null ? null : write(other, others, draft.other());
        StanzaError limitExceeded = one != null && one.refusal != null ? one.refusal : two == null ? null : two.refusal;
        if (limitExceeded != null) {
            return refused(limitExceeded);
        }
        Change.Builder change = Change.of();
        BinaryOperator<@Nullable Write> order = (first, second) -> draft.otherFirst() ? second : first;
        add(change, order.apply(one, two));
        add(change, order.apply(two, one));
        Change built = change.add(draft.also()).build();
        return new OptimisticUpdate.Plan<>(built.ops().isEmpty() ? null : built, draft);
    }

    /**
     * A prepared write of one account's roster row. If {@code refusal} is not null, the roster must not be written, and
     * the change is refused with that error.
     */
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
     * Checks a roster change without committing it. Returns the error with which {@code change} would be refused, given
     * this node's current view of the account's roster, or null if it would be accepted.
     */
    @Nullable
    StanzaError refusal(BareJid account, UnaryOperator<Roster> change) {
        VersionedRoster decoded = of(account);
        Write write = write(account, decoded, change.apply(decoded.roster.withoutNotices()));
        return write == null ? null : write.refusal;
    }

    private @Nullable Write write(BareJid account, VersionedRoster decoded, Roster next) {
        if (next.notices().isEmpty() && next.hasSameContacts(decoded.roster)) {
            return null;
        }
        byte[] value = RosterCodec.encode(next);
        return new Write(account, value, decoded.version, refusal(decoded.roster, next, value.length));
    }

    private @Nullable StanzaError refusal(Roster before, Roster next, int bytes) {
        if (next.items() > limits.items() && next.items() > before.items()) {
            return limitExceeded(RosterMeters.Limit.ITEMS, limits.items() + " contacts");
        }
        if (next.requests() > limits.requests() && next.requests() > before.requests()) {
            return limitExceeded(RosterMeters.Limit.REQUESTS, limits.requests() + " pending subscription requests");
        }
        if (bytes > limits.bytes() && bytes > RosterCodec.encode(before).length) {
            return limitExceeded(RosterMeters.Limit.BYTES, limits.bytes() + " bytes");
        }
        if (next.requests() > before.requests() && exceedsShare(before, next)) {
            meters.refused(RosterMeters.Limit.REQUESTS);
            return StanzaError.of(Condition.RESOURCE_CONSTRAINT, ObjectShare.REFUSAL);
        }
        return null;
    }

    /** A request from an address that the user has put into the roster is always welcome. */
    private boolean exceedsShare(Roster before, Roster next) {
        List<Contact> pending =
                next.contacts().stream().filter(contact -> contact.state().in()).toList();
        return pending.stream()
                .filter(contact -> before.contact(contact.jid()).isUnknown() && hasFreeIdentity.test(contact.jid()))
                .anyMatch(contact -> !ObjectShare.admits(
                        contact.jid().domain(),
                        pending,
                        each -> each.jid().domain(),
                        each -> RosterCodec.encode(Roster.EMPTY.with(each)).length,
                        limits.requests(),
                        limits.bytes()));
    }

    private StanzaError limitExceeded(RosterMeters.Limit limit, String limitText) {
        meters.refused(limit);
        return StanzaError.of(
                Condition.RESOURCE_CONSTRAINT,
                "a roster holds at most " + limitText + ": add fewer contacts, or remove some");
    }

    private CompletionStage<RosterUpdate> commit(
            BareJid acting, @Nullable BareJid other, Plan plan, Committer committer) {
        return OptimisticUpdate.commit(
                        change -> {
                            meters.change();
                            return committer.commit(change).thenApply(outcome -> {
                                if (!outcome.applied()) {
                                    meters.conflict();
                                }
                                return outcome;
                            });
                        },
                        () -> attempt(acting, other, plan),
                        () -> new ClusterUnavailableException("the roster keeps changing"))
                .exceptionally(failed -> {
                    if (FailureCauses.cause(failed) instanceof RuntimeException internalError) {
                        LOG.error("a roster change failed: internal error", internalError);
                    }
                    meters.failure();
                    return RosterUpdate.refused(CommitFailureStanzaErrors.error(
                            failed, "the cluster did not commit this change; try again"));
                });
    }

    private static OptimisticUpdate.Plan<RosterUpdate> refused(StanzaError error) {
        return new OptimisticUpdate.Plan<>(null, RosterUpdate.refused(error));
    }
}
