package org.trestle.feature.oidc;

import io.netty.handler.codec.http.cookie.CookieHeaderNames.SameSite;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.web.login.BrowserKey;
import org.trestle.auth.accounts.Accounts;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRouteResponse;

/**
 * Remembers logouts, because the person's session at the provider outlasts them and would sign in whoever uses the browser next.
 * A cookie marks the browser, even if no node could be reached. The time of each account's last logout covers the other host
 * names of the cluster, which do not get that cookie, and a visitor who deletes it. Thread-safe.
 */
final class LogoutStore {
    static final String TABLE = Accounts.DATA_TABLE_PREFIX + "oidc-logout";

    /** The pages set this cookie too. */
    static final String COOKIE = "__Host-trestle-logged-out";

    /** Browsers keep no cookie for longer. */
    private static final Duration COOKIE_LIFETIME = Duration.ofDays(400);

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    private final Tables tables;
    private final InstantSource clock;
    private final IntSupplier featureLevel;

    LogoutStore(Tables tables, InstantSource clock, IntSupplier featureLevel) {
        this.tables = tables;
        this.clock = clock;
        this.featureLevel = featureLevel;
    }

    static boolean isMarked(HttpRequest request) {
        return "1".equals(BrowserKey.cookie(request, COOKIE));
    }

    /** A link on another site may start the next sign-in, so the cookie cannot be strict. */
    static HttpRouteResponse mark(HttpRouteResponse response) {
        return response.withCookie(COOKIE, "1", COOKIE_LIFETIME, SameSite.Lax);
    }

    static HttpRouteResponse unmark(HttpRouteResponse response) {
        return response.withCookie(COOKIE, "", Duration.ZERO, SameSite.Lax);
    }

    CompletionStage<?> record(String jid) {
        if (featureLevel.getAsInt() < Cluster.LEVEL_AGREED_CALLS) {
            return CompletableFuture.completedFuture(null);
        }
        byte[] time = FORMAT.write(out -> out.writeLong(clock.millis()));
        return tables.commit(Change.of().put(TABLE, jid, time).build());
    }

    /** Returns the time of an account's last logout, or null. An unreadable row counts as a logout that has just happened. */
    @Nullable
    Instant last(String jid) {
        Row row = tables.get(TABLE, jid);
        try {
            return row == null ? null : FORMAT.read(row.value(), in -> Instant.ofEpochMilli(in.readLong()));
        } catch (UnreadableDataException unreadable) {
            return clock.instant();
        }
    }
}
