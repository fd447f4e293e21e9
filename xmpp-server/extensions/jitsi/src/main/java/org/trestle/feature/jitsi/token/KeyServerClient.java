package org.trestle.feature.jitsi.token;

import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.Digests;

/**
 * Fetches a token's public key from the configured key server URL. The URL is either a JWK set, or a directory with one
 * file per key, named after the SHA-256 of the key ID, as on Jitsi's key servers. The URL alone does not show which
 * kind it is, so this class tries the more likely kind first and then the other.
 */
final class KeyServerClient {
    private static final Pattern USUAL_KEY_SET = Pattern.compile("(?i).*(\\.(json|pem|crt)|/(certs|jwks?)/?|\\?.*)");

    private final PublicKeyCache cache;

    KeyServerClient(PublicKeyCache cache) {
        this.cache = cache;
    }

    /** Finds the key with this ID. The stage never fails; a failure is returned as a result. */
    CompletionStage<KeyLookupResult> find(String server, @Nullable String id) {
        URI keySet = URI.create(server);
        if (id == null || hasKey(cache.cached(keySet), id)) {
            return inKeySet(keySet, id);
        }
        return USUAL_KEY_SET.matcher(server).matches()
                ? either(inKeySet(keySet, id), () -> inDirectory(server, id))
                : either(inDirectory(server, id), () -> inKeySet(keySet, id));
    }

    private static boolean hasKey(@Nullable KeyLookupResult keySet, String id) {
        return keySet instanceof KeyLookupResult.Found found
                && found.keys().keys().stream().anyMatch(key -> id.equals(key.id()));
    }

    /** Tries a second lookup if the first finds no key. If both fail, the failure of the first is reported. */
    private static CompletionStage<KeyLookupResult> either(
            CompletionStage<KeyLookupResult> first, Supplier<CompletionStage<KeyLookupResult>> second) {
        return first.thenCompose(result -> result instanceof KeyLookupResult.Found
                ? CompletableFuture.completedFuture(result)
                : second.get().thenApply(other -> other instanceof KeyLookupResult.Found ? other : result));
    }

    /**
     * Looks the key up in a JWK set. If the cached set lacks the key ID, the set is downloaded again before it expires,
     * because the issuer may have rotated its keys.
     */
    private CompletionStage<KeyLookupResult> inKeySet(URI address, @Nullable String id) {
        return cache.get(address, PublicKeyCache.KEY_TTL, true)
                .thenCompose(result -> result instanceof KeyLookupResult.Found found
                                && found.keys().withId(id).isEmpty()
                        ? cache.get(address, PublicKeyCache.RETRY_INTERVAL, true)
                        : CompletableFuture.completedFuture(result));
    }

    private CompletionStage<KeyLookupResult> inDirectory(String server, String id) {
        return cache.get(address(server, id), PublicKeyCache.KEY_TTL, false);
    }

    /** Returns the URL of the key with this ID in a directory. */
    static URI address(String server, String id) {
        byte[] hash = Digests.sha256().digest(id.getBytes(StandardCharsets.UTF_8));
        return URI.create(
                server + (server.endsWith("/") ? "" : "/") + HexFormat.of().formatHex(hash) + ".pem");
    }
}
