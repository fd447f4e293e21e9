package org.trestle.feature.oidc;

import com.nimbusds.jose.EncryptionMethod;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWEAlgorithm;
import com.nimbusds.jose.JWEHeader;
import com.nimbusds.jose.crypto.DirectDecrypter;
import com.nimbusds.jose.crypto.DirectEncrypter;
import com.nimbusds.jwt.EncryptedJWT;
import com.nimbusds.jwt.JWTClaimsSet;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.cookie.Cookie;
import io.netty.handler.codec.http.cookie.CookieHeaderNames.SameSite;
import io.netty.handler.codec.http.cookie.ServerCookieDecoder;
import java.text.ParseException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Date;
import java.util.List;
import org.trestle.auth.keys.ClusterKey;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRouteResponse;

/**
 * A cookie whose values are encrypted and authenticated with a key that all nodes derive from the cluster key. Any node can
 * therefore continue what another has started, and a visitor who has not signed in makes the server store nothing. Thread-safe.
 */
record EncryptedCookie(String name, SameSite sameSite, Duration lifetime, ClusterKey clusterKey, InstantSource clock) {
    private static final String VALUES = "values";
    private static final JWEHeader HEADER = new JWEHeader(JWEAlgorithm.DIR, EncryptionMethod.A256GCM);

    HttpRouteResponse set(HttpRouteResponse response, List<String> values) {
        return response.withCookie(name, encrypt(values), lifetime, sameSite);
    }

    String encrypt(List<String> values) {
        EncryptedJWT token = new EncryptedJWT(
                HEADER,
                new JWTClaimsSet.Builder()
                        .claim(VALUES, values)
                        .expirationTime(Date.from(clock.instant().plus(lifetime)))
                        .build());
        try {
            token.encrypt(new DirectEncrypter(key()));
        } catch (JOSEException missing) {
            throw new IllegalStateException("this Java runtime lacks AES-GCM", missing);
        }
        return token.serialize();
    }

    boolean isSetBy(HttpRouteResponse response) {
        return response.headers().stream()
                .anyMatch(header -> HttpHeaderNames.SET_COOKIE.contentEqualsIgnoreCase(header.name())
                        && header.value().startsWith(name + "="));
    }

    HttpRouteResponse clear(HttpRouteResponse response) {
        return response.withCookie(name, "", Duration.ZERO, sameSite);
    }

    /** Returns the values, or an empty list if the request has no genuine, unexpired cookie. */
    List<String> read(HttpRequest request) {
        return request.headers().getAll(HttpHeaderNames.COOKIE).stream()
                .flatMap(line -> ServerCookieDecoder.STRICT.decodeAll(line).stream())
                .filter(cookie -> cookie.name().equals(name))
                .map(Cookie::value)
                .findFirst()
                .map(this::decrypt)
                .orElse(List.of());
    }

    /** Returns the values, or an empty list unless the text is genuine and unexpired. */
    List<String> decrypt(String value) {
        try {
            EncryptedJWT token = EncryptedJWT.parse(value);
            if (!token.getHeader().toJSONObject().equals(HEADER.toJSONObject())) {
                return List.of();
            }
            token.decrypt(new DirectDecrypter(key()));
            JWTClaimsSet claims = token.getJWTClaimsSet();
            return clock.instant().isBefore(claims.getExpirationTime().toInstant())
                    ? claims.getStringListClaim(VALUES)
                    : List.of();
        } catch (ParseException | JOSEException | RuntimeException forged) {
            return List.of();
        }
    }

    private byte[] key() {
        return clusterKey.derive("cookie", name);
    }
}
