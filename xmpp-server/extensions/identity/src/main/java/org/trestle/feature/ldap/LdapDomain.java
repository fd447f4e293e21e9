package org.trestle.feature.ldap;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.accounts.CredentialRevocations;
import org.trestle.auth.accounts.ExternalAccountStore;
import org.trestle.auth.attempts.LoginRefusal;
import org.trestle.auth.ldap.LdapClient;
import org.trestle.auth.ldap.LdapFailure;
import org.trestle.auth.ldap.LdapLoginStep;
import org.trestle.auth.ldap.LdapOption;
import org.trestle.auth.ldap.LdapSession;
import org.trestle.auth.ldap.LdapSettings;
import org.trestle.auth.ldap.LdapUser;
import org.trestle.auth.scram.PasswordVerdict;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.groups.DirectoryGroups;
import org.trestle.feature.groups.SharedRosterSync;
import org.trestle.runtime.shell.ConsoleException;

/** Checks the logins of one domain against its directory, and synchronizes the domain's accounts. Thread-safe; blocks. */
final class LdapDomain {
    /**
     * The time that one synchronization may spend on groups, rosters and vCards. It is limited so that this work does
     * not delay the next check for disabled users.
     */
    private static final Duration COPY_TIME_LIMIT = Duration.ofSeconds(10);

    /**
     * The time that each of the three steps gets even if the earlier steps have used up {@link #COPY_TIME_LIMIT}, so that
     * all of them make progress in every synchronization.
     */
    private static final Duration MIN_STEP_TIME = Duration.ofSeconds(5);

    private static final int MAX_LOGIN_ATTEMPTS = 3;

    /** How long a login lasts if the service account cannot see whether the user is disabled. Only a bind then shows that. */
    static final Duration UNVERIFIED_LOGIN_LIFETIME = Duration.ofMinutes(15);

    /** The result of a synchronization. {@code remaining} counts the groups, rosters and vCards left for later runs. */
    record SyncReport(
            int users,
            int created,
            int suspended,
            int replaced,
            int remaining,
            List<String> shadowed,
            List<String> warnings,
            List<String> problems) {}

    private final LdapClient client;
    private final Cluster cluster;
    private final Timers timers;
    private final String domain;
    private final ExternalAccountStore links;
    private final CredentialRevocations revocations;
    private final LdapAccountWriter writer;
    private final RosterGroupReader groupReader;
    private final SharedRosterSync rosters;
    private final ProfileSync profiles;
    private final Object syncLock = new Object();

    LdapDomain(
            LdapSettings settings,
            Cluster cluster,
            Accounts accounts,
            AccountVCardUpdater vcards,
            SharedRosterSync rosters,
            Timers timers)
            throws LdapFailure {
        this.client = new LdapClient(settings, timers::now);
        this.cluster = cluster;
        this.timers = timers;
        this.domain = settings.domain();
        this.links = new ExternalAccountStore(cluster.tables());
        this.revocations = accounts.revocations();
        this.writer = new LdapAccountWriter(cluster, accounts, domain);
        this.groupReader = new RosterGroupReader(timers);
        this.rosters = rosters;
        this.profiles = new ProfileSync(cluster.tables(), vcards, domain);
    }

    LdapClient client() {
        return client;
    }

    /**
     * Checks a password against the directory, and then creates or updates the user's account. A new user can thus log
     * in without waiting for the next synchronization.
     */
    PasswordVerdict logIn(String name, String password, LdapLoginStep.Trace trace)
            throws LdapFailure, ConsoleException {
        LdapSession.Login login = client.call(trace, session -> session.logIn(name, password, trace));
        if (login.refusal() != null) {
            return PasswordVerdict.refused(login.refusal());
        }
        LdapUser user = Objects.requireNonNull(login.user());
        List<String> accountNames = accountNames(user);
        if (!accountNames.contains(name)) {
            trace.record(
                    LdapLoginStep.ACCOUNT,
                    false,
                    "the entry has several login names, and its account is " + accountNames.get(0) + "@" + domain);
            return PasswordVerdict.refused(LoginRefusal.NO_ACCOUNT);
        }
        for (int attempt = 0; attempt <= MAX_LOGIN_ATTEMPTS; attempt++) {
            ExternalAccountStore.AccountState account = links.read(writer.jid(user));
            if (account == null) {
                writer.create(List.of(user));
            } else if (account.isLocal()) {
                trace.record(
                        LdapLoginStep.ACCOUNT,
                        false,
                        "a local account has this name and logs in with its own password; \"xmpp ldap sync " + domain
                                + " --adopt\" links such accounts to the directory");
                return PasswordVerdict.refused(LoginRefusal.WRONG_PASSWORD);
            } else if (account.link() != null && !account.link().entryId().equals(user.entryId())) {
                trace.record(
                        LdapLoginStep.ACCOUNT,
                        false,
                        "the account belongs to an earlier entry with this name; \"xmpp ldap status\" shows what to do");
                return PasswordVerdict.refused(LoginRefusal.DISABLED);
            } else if (!user.link().equals(account.link()) || account.status().suspended()) {
                writer.update(List.of(SyncPlan.Update.of(account, user)));
            } else if (account.status().isBlocked(timers.now())) {
                trace.record(
                        LdapLoginStep.ACCOUNT,
                        false,
                        "the account is disabled on this server; \"xmpp user enable " + account.jid()
                                + "\" enables it");
                return PasswordVerdict.refused(LoginRefusal.DISABLED);
            } else {
                trace.record(LdapLoginStep.ACCOUNT, true, account.jid() + " is linked to the entry");
                return accepted(user, login.passwordExpiry());
            }
        }
        throw new ConsoleException("the account " + writer.jid(user) + " is being changed concurrently; try again");
    }

    private List<String> accountNames(LdapUser user) throws LdapFailure {
        Map<String, List<LdapUser>> entries = user.names().size() == 1
                ? Map.of()
                : client.call(LdapLoginStep.Trace.NONE, session -> session.find(user.names()));
        return new AccountNameSelector(domain, links, entries).namesOf(user);
    }

    /** Returns the verdict for a password that the directory has accepted, limited to the time for which that answer holds. */
    private PasswordVerdict accepted(LdapUser user, @Nullable Instant passwordExpiry) {
        Instant now = timers.now();
        boolean graceLogin = passwordExpiry != null && !passwordExpiry.isAfter(now);
        Instant previousValidUntil = user.password().previousValidUntil();
        Instant until = Stream.of(
                        previousValidUntil,
                        graceLogin ? null : passwordExpiry,
                        user.unreadable() == null ? null : now.plus(UNVERIFIED_LOGIN_LIFETIME))
                .filter(Objects::nonNull)
                .min(Comparator.naturalOrder())
                .orElse(null);
        // A bind does not show which of the two passwords the client has. If the account is known to have had an
        // earlier
        // one, the client gets no token yet. The password of a new user is recent too, but has no predecessor.
        boolean mayBePrevious = previousValidUntil != null && revocations.minGeneration(writer.jid(user)) > 0;
        return new PasswordVerdict(null, user.link().passwordVersion(), until, !graceLogin && !mayBePrevious);
    }

    private SyncPlan plan(Map<String, ExternalAccountStore.AccountState> linked, Set<SyncPlan.Approval> approvals)
            throws LdapFailure {
        return new SyncPlan(
                domain,
                linked,
                client.call(LdapLoginStep.Trace.NONE, session -> session.list(linked.keySet())),
                links,
                approvals);
    }

    /** Reads the directory and returns what a synchronization would do to the accounts. */
    SyncPlan preview() throws LdapFailure {
        return plan(links.linked(domain), Set.of());
    }

    /** Makes the accounts agree with the directory. Suspensions come first, because they are urgent. */
    SyncReport synchronize(Set<SyncPlan.Approval> approvals) throws LdapFailure, ConsoleException {
        synchronized (syncLock) {
            LdapAccountWriter.await(cluster.tables().barrier());
            Map<String, ExternalAccountStore.AccountState> linked = links.linked(domain);
            SyncPlan plan = plan(linked, approvals);
            writer.update(plan.updates);
            writer.endSuspendedSessions();
            for (LdapUser successor : plan.successors) {
                writer.replace(successor, Objects.requireNonNull(linked.get(successor.name())));
            }
            writer.create(plan.newcomers);
            List<String> problems = new ArrayList<>(plan.problems);
            int remaining = copyRostersAndProfiles(plan, problems);
            int suspended = (int) plan.updates.stream()
                    .filter(update ->
                            update.suspended() && !update.account().status().suspended())
                    .count();
            return new SyncReport(
                    plan.active.size(),
                    plan.newcomers.size(),
                    suspended,
                    plan.successors.size(),
                    remaining,
                    plan.shadowed,
                    plan.warnings,
                    problems);
        }
    }

    private int copyRostersAndProfiles(SyncPlan plan, List<String> problems) throws LdapFailure, ConsoleException {
        long start = timers.nanos();
        Map<String, ExternalAccountStore.AccountState> linked = links.linked(domain);
        List<LdapUser> users = plan.active.stream()
                .filter(user -> linked.containsKey(user.name()))
                .toList();
        int remaining = 0;
        if (plan.isReliable()) {
            Map<String, String> displayNames =
                    users.stream().collect(Collectors.toMap(LdapUser::name, LdapUser::displayName));
            boolean wanted = client.settings().get(LdapOption.ROSTER_GROUPS) != null;
            if (wanted) {
                remaining += client.call(
                        LdapLoginStep.Trace.NONE, session -> groupReader.read(session, users, stepTimeLimit(start)));
            }
            Map<String, Set<String>> groups = wanted ? groupReader.members(displayNames.keySet()) : Map.of();
            if (groups != null && wanted && groups.values().stream().allMatch(Set::isEmpty)) {
                problems.add(
                        "--roster-groups matches no group with members, so the shared rosters are left as they are; correct the filter, or set it to none to remove them");
            } else if (groups != null) {
                remaining += rosters.run(
                        new DirectoryGroups(domain, linked.keySet(), displayNames, groups),
                        stepTimeLimit(start),
                        problems);
            }
        }
        if (client.settings().copiesVCards()) {
            remaining += client.call(
                    LdapLoginStep.Trace.NONE, session -> profiles.run(session, users, stepTimeLimit(start), problems));
        }
        return remaining;
    }

    /** Returns a condition that becomes true when a step that begins now has used up its time. */
    private BooleanSupplier stepTimeLimit(long copyStartNanos) {
        long stepStartNanos = timers.nanos();
        return () -> timers.nanos() - copyStartNanos > COPY_TIME_LIMIT.toNanos()
                && timers.nanos() - stepStartNanos > MIN_STEP_TIME.toNanos();
    }
}
