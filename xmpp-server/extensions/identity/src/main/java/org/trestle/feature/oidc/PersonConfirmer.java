package org.trestle.feature.oidc;

import com.nimbusds.openid.connect.sdk.token.OIDCTokens;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.auth.accounts.IdentityLink;
import org.trestle.auth.accounts.IdentityLinkStore;
import org.trestle.auth.accounts.MassSuspensionGuard;
import org.trestle.auth.accounts.ReplicatedAccountStore;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.feature.oidc.SignInFailure.Reason;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Asks the provider whether the people of the linked accounts still have access, because device passwords work without the
 * provider. An account is suspended when the provider refuses its refresh token, when the person has lost the required role, or
 * when no confirmation has arrived for too long. Any other failure changes nothing.
 *
 * <p>If the {@link MassSuspensionGuard} finds the refusals suspicious, the accounts are put on hold instead. A hold ends when the
 * provider admits the person, the operator confirms the suspension, or the grant expires. Thread-safe.
 */
final class PersonConfirmer implements AlarmTracker.Source {
    static final String SUSPENSIONS_HELD = "oidcSuspensionsHeld";
    static final String HOLD_REMEDY =
            "correct the provider or let these people sign in again; if they have left, run \"xmpp oidc sync --suspend-missing\"";

    /** The number of accounts from which the guard judges a refusal, if there are that many. */
    static final int SAMPLE_ACCOUNTS = 100;
    /** The time between two confirmations of one person. */
    static final Duration INTERVAL = Duration.ofMinutes(10);

    private static final Logger LOG = LoggerFactory.getLogger(PersonConfirmer.class);

    /**
     * The result for one account.
     *
     * @param problem why the result is {@link Outcome#FAILED}; otherwise empty
     */
    record Result(Outcome outcome, String problem) {
        static Result of(Outcome outcome) {
            return new Result(outcome, "");
        }
    }

    enum Outcome {
        CONFIRMED,
        SUSPENDED,
        /** There is no refresh token with which to ask. */
        NO_TOKEN,
        /** The provider has refused the person, and the suspension awaits the operator. */
        HELD,
        FAILED
    }

    /** The occasion of a check. */
    enum Mode {
        /** Skips the people whose confirmation is not due. */
        SCHEDULED,
        NOW,
        /** The operator has confirmed the suspensions, however many there are. */
        NOW_UNGUARDED
    }

    /**
     * A refusal of an active account's person that has not been applied yet.
     *
     * @param stored the current grant, which still admits the person
     * @param suspending the grant that applies the refusal
     */
    private record Refusal(String jid, IdentityLink person, Grant stored, Grant suspending, String cause) {}

    /** The provider's answer about one person. The result is provisional if there is a refusal. */
    private record Answer(Result result, @Nullable Refusal refusal) {
        static Answer of(Outcome outcome) {
            return new Answer(Result.of(outcome), null);
        }

        static Answer failed(String problem) {
            return new Answer(new Result(Outcome.FAILED, problem), null);
        }
    }

    private final ReplicatedAccountStore accounts;
    private final IdentityLinkStore links;
    private final GrantStore grants;
    private volatile int held;

    PersonConfirmer(ReplicatedAccountStore accounts, IdentityLinkStore links, GrantStore grants) {
        this.accounts = accounts;
        this.links = links;
        this.grants = grants;
    }

    /** Returns the accounts whose confirmation is due, those that have waited longest first. */
    List<String> due(OidcSettings settings) {
        Instant now = grants.now();
        List<Map.Entry<String, Instant>> due = new ArrayList<>();
        for (String jid : links.accounts()) {
            Grant grant = grants.find(jid);
            if (grant != null
                    && !accounts.isExternal(jid)
                    && grant.refresh().isUsable(settings)
                    && grant.refresh().isDue(now)) {
                due.add(Map.entry(jid, grant.refresh().due()));
            }
        }
        return due.stream()
                .sorted(Map.Entry.comparingByValue())
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Corrects every suspension that does not agree with its grant, as after an expiry. This does not need the provider. */
    void applyGrants(OidcSettings settings) throws ConsoleException {
        for (String jid : links.accounts()) {
            Grant grant = grants.find(jid);
            IdentityLink person = links.find(jid);
            if (grant != null
                    && person != null
                    && !accounts.isExternal(jid)
                    && accounts.status(jid).suspended() == grants.keepsActive(settings, grant)) {
                replace(
                        settings,
                        jid,
                        person,
                        grant,
                        grant,
                        "the provider last admitted the person at " + grant.confirmed());
            }
        }
    }

    /** Counts the active accounts that are on hold, and updates the alarm. Scans all links. */
    int countHeld(@Nullable OidcSettings settings) {
        int count = settings == null
                ? 0
                : (int) links.accounts().stream()
                        .filter(jid -> {
                            Grant grant = grants.find(jid);
                            return grant != null && grant.held() && isActive(jid);
                        })
                        .count();
        held = count;
        return count;
    }

    static String describeHolds(int count) {
        return "the OpenID provider has refused many people at once, as after a fault or a restore; accounts that were not suspended: "
                + count;
    }

    @Override
    public List<Alarm> now() {
        int count = held;
        return count == 0
                ? List.of()
                : List.of(new Alarm(SUSPENSIONS_HELD, "accounts", "error", describeHolds(count), HOLD_REMEDY));
    }

    /**
     * Checks the people of these accounts, and returns their results in the same order. Blocks.
     *
     * @param executor sends the requests, of which it must hold those for all accounts and at least {@link #SAMPLE_ACCOUNTS}
     */
    List<Result> confirm(OidcProvider provider, List<String> jids, Mode mode, Executor executor)
            throws ConsoleException {
        OidcSettings settings = provider.settings();
        List<Answer> answers = new ArrayList<>(askAll(provider, jids, mode != Mode.SCHEDULED, executor));
        boolean guarded = mode != Mode.NOW_UNGUARDED;
        if (guarded && refusals(answers).anyMatch(refusal -> !refusal.stored().held())) {
            // People are due at different times, so only the answers about others show whether a refusal is one of
            // many.
            answers.addAll(askAll(
                    provider, sample(settings, Set.copyOf(jids), SAMPLE_ACCOUNTS - decided(answers)), true, executor));
        }
        int refused = (int) refusals(answers).count();
        boolean suspicious = MassSuspensionGuard.isSuspicious(refused, decided(answers), refused == decided(answers));
        List<Result> results = new ArrayList<>();
        for (Answer answer : answers) {
            Refusal refusal = answer.refusal();
            results.add(
                    refusal == null
                            ? answer.result()
                            : apply(
                                    settings,
                                    refusal,
                                    guarded && (suspicious || refusal.stored().held())));
        }
        if (refused > 0 || held > 0) {
            countHeld(settings);
        }
        return results.subList(0, jids.size());
    }

    private static Stream<Refusal> refusals(List<Answer> answers) {
        return answers.stream().map(Answer::refusal).filter(Objects::nonNull);
    }

    /** Returns the number of active accounts whose people the provider has admitted or refused. */
    private static int decided(List<Answer> answers) {
        return (int) answers.stream()
                .filter(answer -> answer.refusal() != null || answer.result().outcome() == Outcome.CONFIRMED)
                .count();
    }

    private List<String> sample(OidcSettings settings, Set<String> excluded, int size) {
        return links.accounts().stream()
                .filter(jid -> {
                    Grant grant = excluded.contains(jid) ? null : grants.find(jid);
                    return grant != null && grant.refresh().isUsable(settings) && isActive(jid);
                })
                .limit(Math.max(0, size))
                .toList();
    }

    private boolean isActive(String jid) {
        return !accounts.status(jid).suspended() && !accounts.isExternal(jid);
    }

    private Result apply(OidcSettings settings, Refusal refusal, boolean hold) throws ConsoleException {
        replace(
                settings,
                refusal.jid(),
                refusal.person(),
                refusal.stored(),
                hold ? refusal.stored().onHold() : refusal.suspending(),
                refusal.cause());
        if (!isActive(refusal.jid())) {
            return Result.of(Outcome.SUSPENDED);
        }
        return hold
                ? Result.of(Outcome.HELD)
                : new Result(Outcome.FAILED, "the grant of " + refusal.jid() + " has changed during its check");
    }

    private List<Answer> askAll(OidcProvider provider, List<String> jids, boolean early, Executor executor)
            throws ConsoleException {
        List<CompletableFuture<Answer>> pending = jids.stream()
                .map(jid -> BoundedExecutors.supply(executor, () -> {
                    try {
                        return ask(provider, jid, early);
                    } catch (ConsoleException failure) {
                        return Answer.failed(String.valueOf(failure.getMessage()));
                    }
                }))
                .toList();
        List<Answer> answers = new ArrayList<>();
        for (CompletableFuture<Answer> each : pending) {
            answers.add(Await.done(each, INTERVAL));
        }
        return answers;
    }

    /** Stores the provider's answer, unless it would suspend an active account. */
    private Answer ask(OidcProvider provider, String jid, boolean early) throws ConsoleException {
        OidcSettings settings = provider.settings();
        Grant before = grants.find(jid);
        IdentityLink person = links.find(jid);
        if (before == null
                || person == null
                || accounts.isExternal(jid)
                || !before.refresh().isUsable(settings)) {
            return Answer.of(accounts.status(jid).suspended() ? Outcome.SUSPENDED : Outcome.NO_TOKEN);
        }
        Instant now = grants.now();
        Grant.Refresh refresh = before.refresh();
        Grant claimed = before.with(refresh.started(now.plus(INTERVAL)));
        boolean mayStart = refresh.isDue(now) || (early && !refresh.inFlight());
        if (!mayStart || !grants.write(settings, jid, person, before::equals, claimed)) {
            return early ? Answer.failed("another check of " + jid + " is in progress") : Answer.of(Outcome.NO_TOKEN);
        }
        Grant unchanged = claimed.with(claimed.refresh().finished(refresh.token()));
        Grant after;
        String cause = "the person lacks the required role";
        String problem = "";
        try {
            OIDCTokens tokens = provider.refresh(refresh);
            // The provider may have replaced the token, so the new one must be stored even if the next step fails.
            unchanged = claimed.with(claimed.refresh().finished(OidcProvider.refreshToken(tokens, refresh.token())));
            PersonClaims claims = provider.claims(tokens, person);
            claims.requireRoleSource(settings, before);
            if (claims.withholdsRequiredRole(settings)) {
                problem = jid + " cannot be confirmed: " + claims.missingRole(settings);
                after = unchanged.withUnknownRoles();
            } else {
                after = confirmed(unchanged, claims, settings, now);
            }
        } catch (SignInFailure failure) {
            cause = failure.description();
            problem = failure.reason() == Reason.DENIED ? "" : cause;
            after = problem.isEmpty() ? unchanged.refused(now) : unchanged;
        }
        if (after.access() == Access.NONE && before.admits(settings, now)) {
            replace(settings, jid, person, claimed, unchanged, cause);
            return new Answer(Result.of(Outcome.HELD), new Refusal(jid, person, unchanged, after, cause));
        }
        replace(settings, jid, person, claimed, after, cause);
        if (!problem.isEmpty()) {
            return Answer.failed(problem);
        }
        return Answer.of(accounts.status(jid).suspended() ? Outcome.SUSPENDED : Outcome.CONFIRMED);
    }

    private static Grant confirmed(Grant grant, PersonClaims claims, OidcSettings settings, Instant now) {
        boolean inUserInfo = grant.rolesInUserInfo() || claims.hasRolesInUserInfo(settings);
        // Some providers send roles only in ID tokens, and no ID token after a refresh. That does not mean "no roles".
        boolean rolesKnown =
                inUserInfo || claims.hasRoles(settings) || !claims.idToken().isEmpty() || !settings.usesRoles();
        return rolesKnown
                ? new Grant(claims.access(settings), settings.rulesVersion(), inUserInfo, now, grant.refresh(), false)
                : new Grant(grant.access(), grant.rulesVersion(), false, now, grant.refresh(), false);
    }

    /** Writes a grant unless the person has signed in meanwhile, and logs a change of the suspension. */
    private void replace(
            OidcSettings settings, String jid, IdentityLink person, Grant expected, Grant next, String cause)
            throws ConsoleException {
        boolean wasSuspended = accounts.status(jid).suspended();
        if (grants.write(settings, jid, person, expected::equals, next)
                && accounts.status(jid).suspended() != wasSuspended) {
            if (wasSuspended) {
                LOG.info("{} is no longer suspended: the OpenID provider admits the person", jid);
            } else {
                LOG.info("suspended {} until the OpenID provider admits the person again: {}", jid, cause);
            }
        }
    }
}
