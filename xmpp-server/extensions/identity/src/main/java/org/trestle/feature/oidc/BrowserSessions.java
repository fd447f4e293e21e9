package org.trestle.feature.oidc;

import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.cookie.CookieHeaderNames.SameSite;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.web.body.JsonResponses;
import org.trestle.admin.web.login.AdminPrincipal;
import org.trestle.admin.web.login.BrowserKey;
import org.trestle.admin.web.login.CsrfGuard;
import org.trestle.admin.web.login.SingleSignOn;
import org.trestle.auth.accounts.GrantSource;
import org.trestle.auth.accounts.IdentityLink;
import org.trestle.auth.accounts.IdentityLinkStore;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.auth.accounts.Operator;
import org.trestle.auth.accounts.ReplicatedAccountStore;
import org.trestle.auth.keys.ClusterKey;
import org.trestle.cluster.api.Tables;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;

/**
 * The sessions of browsers whose people have signed in at the provider. A session is a device password that expires, and a
 * cookie that holds it. The pages log in to XMPP with that password, and {@link CredentialRevocations} ends the session like any
 * other login. Thread-safe.
 */
final class BrowserSessions implements SingleSignOn {
    static final Duration LIFETIME = Duration.ofHours(12);

    /** The password outlasts the cookie, so that a call that starts at the end of a session is not cut off. */
    private static final Duration PASSWORD_LIFETIME = LIFETIME.multipliedBy(2);

    /**
     * A valid session.
     *
     * @param secret the password for XMPP
     * @param role the role in the console, or null
     */
    record Session(String jid, String passwordId, String secret, Operator.@Nullable Role role) {
        @Override
        public String toString() {
            return "Session[" + jid + "]";
        }
    }

    private final ReplicatedAccountStore accounts;
    private final IdentityLinkStore links;
    private final OidcSettingsStore settings;
    private final GrantStore grants;
    private final LogoutStore logouts;
    private final EncryptedCookie cookie;

    BrowserSessions(
            Tables tables,
            ReplicatedAccountStore accounts,
            GrantStore grants,
            LogoutStore logouts,
            ClusterKey clusterKey) {
        this.logouts = logouts;
        this.accounts = accounts;
        this.links = new IdentityLinkStore(tables);
        this.settings = new OidcSettingsStore(tables);
        this.grants = grants;
        this.cookie = new EncryptedCookie("__Host-trestle-sso", SameSite.Strict, LIFETIME, clusterKey, grants::now);
    }

    /** Starts a session, and completes with {@code response} and the session's cookie. */
    CompletionStage<HttpRouteResponse> begin(HttpRequest request, String jid, HttpRouteResponse response) {
        long generation = accounts.revocations().issue(jid, "").generation();
        return accounts.devicePasswordStore()
                .issue(jid, "Browser", grants.now().plus(PASSWORD_LIFETIME))
                .thenApply(issued -> cookie.set(
                        LogoutStore.unmark(response),
                        List.of(
                                jid,
                                new LoginCredential(
                                                "",
                                                "",
                                                generation,
                                                issued.password().id())
                                        .encode(),
                                issued.secret(),
                                Boolean.toString(request.peer().edge() == null),
                                BrowserKey.digest(request))));
    }

    /** Returns the request's session, or null. */
    @Nullable
    Session find(HttpRequest request) {
        List<String> values = cookie.read(request);
        return isLoggedOut(values, request) ? null : find(values);
    }

    /** The cookie of an earlier release names no key. */
    private static boolean isLoggedOut(List<String> values, HttpRequest request) {
        return !BrowserKey.digest(request).equals(values.size() > 4 ? values.get(4) : "");
    }

    /** Ends the session of a browser that has signed out while no node could be reached. A failure leaves that to the next call. */
    CompletionStage<?> completeSignOut(HttpRequest request) {
        List<String> values = cookie.read(request);
        Session session = isLoggedOut(values, request) ? find(values) : null;
        return session == null
                ? CompletableFuture.completedFuture(null)
                : revoke(session.jid(), session.passwordId()).exceptionally(uncommitted -> 0);
    }

    /** Revokes a device password, and completes with the number of those found. That of a browser counts as a logout. */
    CompletionStage<Integer> revoke(String jid, String passwordId) {
        boolean isBrowser = accounts.devicePasswordStore().list(jid).stream()
                .anyMatch(password -> password.id().equals(passwordId) && password.expiry() != null);
        // The session must end even if its logout cannot be recorded.
        CompletionStage<?> recorded = isBrowser ? logouts.record(jid) : CompletableFuture.completedFuture(null);
        return accounts.devicePasswordStore().revoke(jid, passwordId).thenCombine(recorded, (count, done) -> count);
    }

    private @Nullable Session find(List<String> values) {
        OidcSettings configured = values.isEmpty() ? null : settings.get();
        if (configured == null) {
            return null;
        }
        String jid = values.get(0);
        LoginCredential credential = LoginCredential.decode(values.get(1));
        IdentityLink person = links.find(jid);
        Grant grant = grants.find(jid);
        if (person == null
                || grant == null
                || !person.issuer().equals(configured.issuer())
                || accounts.revocations().isRevokedOrDeleted(jid, credential)) {
            return null;
        }
        // The edges do not serve the console, so a cookie that has passed through one must not open it anywhere.
        boolean inside = Boolean.parseBoolean(values.get(3));
        Operator.Role role = accounts.isAdmin(jid) ? Operator.Role.ADMIN : grant.consoleRole(configured);
        boolean wasDemoted = Stream.of(GrantSource.ADMIN_ROLE, GrantSource.AUDIT_ROLE)
                .anyMatch(source -> accounts.revocations().hasEnded(jid, source, credential));
        return new Session(jid, credential.devicePassword(), values.get(2), inside && !wasDemoted ? role : null);
    }

    @Override
    public @Nullable AdminPrincipal administrator(HttpRequest request) {
        Session session = find(request);
        return session == null || session.role() == null ? null : new AdminPrincipal(session.jid(), session.role());
    }

    @Override
    public CompletionStage<HttpRouteResponse> signOut(HttpRequest request, HttpRouteResponse response) {
        // The page has replaced the browser's key already.
        Session session = find(cookie.read(request));
        if (session == null) {
            return HttpRoute.now(
                    settings.get() == null || CsrfGuard.isCrossSite(request, true)
                            ? response
                            : LogoutStore.mark(response));
        }
        if (CsrfGuard.isCrossSite(request, true)) {
            return HttpRoute.now(JsonResponses.error(HttpResponseStatus.FORBIDDEN, CsrfGuard.REFUSAL));
        }
        return revoke(session.jid(), session.passwordId())
                .handle(
                        (revoked, failure) -> cookie.clear(
                                failure == null
                                        ? response
                                        : JsonResponses.error(
                                                HttpResponseStatus.SERVICE_UNAVAILABLE,
                                                "this browser is signed out, but the cluster could not record that; revoke its session on the page /devices later")))
                .thenApply(LogoutStore::mark);
    }
}
