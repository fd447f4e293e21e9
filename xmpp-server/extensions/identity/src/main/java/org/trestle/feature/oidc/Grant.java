package org.trestle.feature.oidc;

import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Operator;

/**
 * What the provider has last reported about the person of a linked account.
 *
 * @param rulesVersion the {@link OidcSettings#rulesVersion} under which {@code access} was determined
 * @param rolesInUserInfo whether the UserInfo endpoint has ever sent the roles claim, so that its absence there means no roles
 * @param confirmed when the provider last vouched for the person
 * @param refresh the means to ask the provider again
 * @param held whether the provider has refused the person together with so many others that the suspension awaits the operator
 */
record Grant(
        Access access, long rulesVersion, boolean rolesInUserInfo, Instant confirmed, Refresh refresh, boolean held) {
    /** How long after the last confirmation a refused token is tried again, because the refusal may be a fault of the provider. */
    private static final Duration RETRY_PERIOD = Duration.ofDays(1);
    /**
     * A refresh token and the schedule of its use.
     *
     * @param token empty if there is none
     * @param clientVersion the {@link OidcSettings#clientVersion} for which the token was issued
     * @param redirectUri the redirect URI of the sign-in, which is therefore known to be registered
     * @param inFlight whether a node is using the token. A provider that rotates tokens treats a second use as theft.
     */
    record Refresh(String token, long clientVersion, String redirectUri, Instant due, boolean inFlight) {
        static final Refresh NONE = new Refresh("", 0, "", Instant.EPOCH, false);

        Refresh started(Instant nextDue) {
            return new Refresh(token, clientVersion, redirectUri, nextDue, true);
        }

        Refresh finished(String nextToken) {
            return new Refresh(nextToken, clientVersion, redirectUri, due, false);
        }

        /** A due time that is far in the future was recorded while the time was wrong, and is not awaited. */
        boolean isDue(Instant now) {
            return !now.isBefore(due) || due.isAfter(now.plus(RETRY_PERIOD));
        }

        /** Returns whether there is a token that may be sent to the configured provider. */
        boolean isUsable(OidcSettings settings) {
            return !token.isEmpty() && clientVersion == settings.clientVersion();
        }

        @Override
        public String toString() {
            return "Refresh[due " + due + "]";
        }
    }

    Grant with(Refresh next) {
        return new Grant(access, rulesVersion, rolesInUserInfo, confirmed, next, held);
    }

    /** Returns the grant after the provider has refused its refresh token. */
    Grant refused(Instant now) {
        boolean retry = now.isBefore(confirmed.plus(RETRY_PERIOD));
        return new Grant(Access.NONE, rulesVersion, rolesInUserInfo, confirmed, retry ? refresh : Refresh.NONE, false);
    }

    Grant onHold() {
        return new Grant(access, rulesVersion, rolesInUserInfo, confirmed, refresh, true);
    }

    /** Returns the grant after the provider has withheld the roles. The account lasts until its expiry, without the console. */
    Grant withUnknownRoles() {
        return new Grant(
                access == Access.NONE ? Access.NONE : Access.USER,
                rulesVersion,
                rolesInUserInfo,
                confirmed,
                refresh,
                false);
    }

    /** Returns when the account is suspended unless the provider confirms the person again. */
    Instant expiry(OidcSettings settings) {
        return confirmed.plus(settings.maxUnconfirmed());
    }

    boolean admits(OidcSettings settings, Instant now) {
        return access != Access.NONE && now.isBefore(expiry(settings));
    }

    /** Returns the role in the console. There is none during a hold, or until changed rules have been applied. */
    Operator.@Nullable Role consoleRole(OidcSettings settings) {
        return !held && rulesVersion == settings.rulesVersion() ? access.consoleRole() : null;
    }
}
