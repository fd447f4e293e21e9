package org.trestle.feature.oidc;

import io.netty.handler.codec.http.cookie.CookieHeaderNames.SameSite;
import java.time.Duration;
import java.util.List;
import org.trestle.auth.keys.ClusterKey;
import org.trestle.base.time.Timers;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;

/** Issues and verifies the links that start a trial sign-in. A trial reveals the settings, so it needs such a link. Thread-safe. */
final class TrialLinks {
    static final String PARAMETER = "trial";
    static final Duration LIFETIME = Duration.ofHours(1);

    private final EncryptedCookie tokens;

    TrialLinks(ClusterKey clusterKey, Timers timers) {
        // The token travels in the link, and is never set as a cookie.
        this.tokens = new EncryptedCookie("trestle-sso-trial", SameSite.Strict, LIFETIME, clusterKey, timers::now);
    }

    /** Returns the path and the query of a new link. Blocks. */
    String create() throws ConsoleException {
        Await.done(tokens.clusterKey().ensure(), Await.CHANGE_TIMEOUT);
        return SignInRoute.START + "?" + PARAMETER + "=" + tokens.encrypt(List.of(PARAMETER));
    }

    boolean isValid(String token) {
        return !tokens.decrypt(token).isEmpty();
    }
}
