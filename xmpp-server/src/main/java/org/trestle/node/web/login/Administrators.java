package org.trestle.node.web.login;

import com.fasterxml.jackson.core.JsonGenerator;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.cookie.Cookie;
import io.netty.handler.codec.http.cookie.ServerCookieDecoder;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Base64;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Operator;
import org.trestle.auth.sasl.SaslMechanisms;
import org.trestle.cluster.api.Tables;
import org.trestle.net.http.HttpAnswer;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.node.console.Verb;
import org.trestle.node.web.body.JsonAnswer;
import org.trestle.xmpp.stream.LoginWatch;

/** Lets in who may come in, and nobody else. Any thread. */
public final class Administrators {
    private static final String BASIC = "basic ";

    private final Callers callers;
    private final LoginWatch journal;
    private final Passwords passwords;
    private final PageSessions sessions;

    /**
     * What it works with.
     *
     * @param tables where all nodes know who is logged in
     * @param serving whether this node has a majority
     * @param mechanisms those of port 5222, whose limits count here, too
     * @param domain of administrators who write no domain behind their names; null while there is none
     */
    public record Parts(
            Tables tables,
            BooleanSupplier serving,
            SaslMechanisms mechanisms,
            Callers callers,
            Supplier<@Nullable String> domain,
            LoginWatch journal,
            InstantSource clock) {}

    public Administrators(Parts with) {
        this.callers = with.callers();
        this.journal = with.journal();
        this.passwords = new Passwords(with.mechanisms(), with.callers().operators(), with.domain(), with.journal());
        this.sessions = new PageSessions(with.tables(), with.serving(), with.clock());
    }

    /** What {@code then} answers to those who may do what is asked for; everybody else hears why not. */
    public CompletionStage<HttpAnswer> only(
            HttpRequest request, Verb.Right needed, Function<Caller, CompletionStage<HttpAnswer>> then) {
        return only(request, needed, "log in as an administrator", then);
    }

    /** @param otherwise what those are told who show nothing to be let in for */
    public CompletionStage<HttpAnswer> only(
            HttpRequest request,
            Verb.Right needed,
            String otherwise,
            Function<Caller, CompletionStage<HttpAnswer>> then) {
        String authorization = request.header(HttpHeaderNames.AUTHORIZATION);
        String token = authorization == null ? token(request) : null;
        if (authorization == null && token == null) {
            return HttpRoute.now(Passwords.missing(request, otherwise));
        }
        if (Origins.isForeign(request, token != null)) {
            return HttpRoute.now(foreign());
        }
        Function<Caller, CompletionStage<HttpAnswer>> admitted = caller -> {
            request.reserve().run();
            return caller.right().covers(needed) ? then.apply(caller) : HttpRoute.now(onlyLooks(caller));
        };
        if (token != null) {
            Caller caller = loggedIn(token);
            return caller == null
                    ? HttpRoute.now(Passwords.missing(request, "this session is over; log in again"))
                    : admitted.apply(caller);
        }
        String[] typed = basic(authorization == null ? "" : authorization);
        return typed.length < 2
                ? HttpRoute.now(Passwords.missing(request, "the header Authorization is not of the scheme Basic"))
                : check(request, typed[0], typed[1], admitted);
    }

    private CompletionStage<HttpAnswer> check(
            HttpRequest request, String user, String password, Function<Caller, CompletionStage<HttpAnswer>> then) {
        return passwords.check(request, user, password, account -> {
            Caller caller = callers.find(account);
            return caller != null
                    ? then.apply(caller)
                    : HttpRoute.now(JsonAnswer.error(
                            HttpResponseStatus.FORBIDDEN,
                            account + " is no administrator; \"xmpp admin add " + account
                                    + "\" on the console of a node makes one"));
        });
    }

    private static HttpAnswer onlyLooks(Caller caller) {
        return JsonAnswer.error(
                HttpResponseStatus.FORBIDDEN,
                caller.name() + " may look, and not change anything or see secrets: its role is "
                        + caller.role().word());
    }

    /** Name and password; fewer parts when it is something else. */
    private static String[] basic(String authorization) {
        if (!authorization.regionMatches(true, 0, BASIC, 0, BASIC.length())) {
            return new String[0];
        }
        try {
            byte[] decoded = Base64.getDecoder()
                    .decode(authorization.substring(BASIC.length()).trim());
            return new String(decoded, StandardCharsets.UTF_8).split(":", 2);
        } catch (IllegalArgumentException notBase64) {
            return new String[0];
        }
    }

    /** Begins a session; its cookie is in the answer. */
    CompletionStage<HttpAnswer> logIn(HttpRequest request, String user, String password) {
        if (Origins.isForeign(request, false)) {
            return HttpRoute.now(foreign());
        }
        return check(request, user, password, caller -> {
            if (caller.role() == Operator.Role.API) {
                return HttpRoute.now(JsonAnswer.error(
                        HttpResponseStatus.FORBIDDEN,
                        caller.name() + " is for programs, which send its password with each request"));
            }
            journal.admitted(request.client(), caller.name(), request.secure());
            return sessions.begin(caller.name(), callers.print(caller.name()))
                    .thenApply(begun -> JsonAnswer.of(HttpResponseStatus.OK, json -> {
                                tell(caller, json);
                                if (!begun.everywhere()) {
                                    json.writeStringField(
                                            "note",
                                            "the other nodes cannot be told now, so you are logged in on this node only");
                                }
                            })
                            .with(HttpHeaderNames.SET_COOKIE, cookie(request, begun.token(), PageSessions.LIFE)));
        });
    }

    /** Who somebody is, for the page that he looks at. */
    static void tell(Caller caller, JsonGenerator json) throws IOException {
        json.writeBooleanField("success", true);
        json.writeStringField("user", caller.name());
        json.writeStringField("role", caller.role().word());
    }

    /** Ends the session of the request, if it has one. */
    CompletionStage<HttpAnswer> logOut(HttpRequest request) {
        String token = token(request);
        if (token == null) {
            return HttpRoute.now(loggedOut(request));
        }
        return Origins.isForeign(request, true)
                ? HttpRoute.now(foreign())
                : sessions.end(token)
                        .handle((done, failed) -> failed == null ? loggedOut(request) : forgotten(request));
    }

    private static HttpAnswer loggedOut(HttpRequest request) {
        return JsonAnswer.of(HttpResponseStatus.OK, json -> json.writeBooleanField("success", true))
                .with(HttpHeaderNames.SET_COOKIE, cookie(request, "", Duration.ZERO));
    }

    /** The browser has lost the cookie then, but whoever has copied it could go on. */
    private static HttpAnswer forgotten(HttpRequest request) {
        return JsonAnswer.error(
                        HttpResponseStatus.SERVICE_UNAVAILABLE,
                        "this browser is logged out, but the cluster could not write that down; the session ends after "
                                + PageSessions.LIFE.toHours() + " hours, or at once with a new password")
                .with(HttpHeaderNames.SET_COOKIE, cookie(request, "", Duration.ZERO));
    }

    /** Whoever began a session, as long as he may come in and has the password that he had then. */
    private @Nullable Caller loggedIn(String token) {
        PageSessions.Session session = sessions.find(token);
        return session == null || !callers.print(session.jid()).equals(session.password())
                ? null
                : callers.find(session.jid());
    }

    private static HttpAnswer foreign() {
        return JsonAnswer.error(
                HttpResponseStatus.FORBIDDEN,
                "a page of another address may have sent this; programs add the header \"X-Trestle: 1\"");
    }

    private static @Nullable String token(HttpRequest request) {
        String name = name(request);
        return request.headers().getAll(HttpHeaderNames.COOKIE).stream()
                .flatMap(line -> ServerCookieDecoder.STRICT.decodeAll(line).stream())
                .filter(cookie -> cookie.name().equals(name))
                .map(Cookie::value)
                .findFirst()
                .orElse(null);
    }

    private static String cookie(HttpRequest request, String token, Duration life) {
        return name(request) + "=" + token + "; Path=/; Max-Age=" + life.toSeconds()
                + "; Secure; HttpOnly; SameSite=Strict";
    }

    /** Browsers show a cookie to all ports of a host, where there may be another node on each. */
    private static String name(HttpRequest request) {
        String host = request.host();
        int port = host.lastIndexOf(':');
        return "__Host-trestle" + (port > host.lastIndexOf(']') ? "-" + host.substring(port + 1) : "");
    }
}
