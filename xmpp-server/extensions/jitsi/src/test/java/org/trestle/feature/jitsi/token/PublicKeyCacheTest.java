package org.trestle.feature.jitsi.token;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.URI;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the cache with a simulated clock and downloads that the test completes. */
final class PublicKeyCacheTest {
    private static final KeyLookupResult ABSENT = new KeyLookupResult.Absent(404);
    private static final KeyLookupResult DOWN = new KeyLookupResult.Failed("down");

    private final List<CompletableFuture<KeyLookupResult>> downloads = new ArrayList<>();
    private long nanos;
    private final PublicKeyCache cache = new PublicKeyCache(
            address -> {
                downloads.add(new CompletableFuture<>());
                return downloads.get(downloads.size() - 1);
            },
            () -> nanos);

    private static KeyLookupResult key(String id) throws Exception {
        return new KeyLookupResult.Found(new SigningKeys(List.of(SigningKey.of(
                KeyPairGenerator.getInstance("Ed25519").generateKeyPair().getPublic(), id, null))));
    }

    private CompletableFuture<KeyLookupResult> get(String name) {
        return cache.get(URI.create("https://keys.test/" + name), PublicKeyCache.KEY_TTL, false)
                .toCompletableFuture();
    }

    private KeyLookupResult answer(CompletableFuture<KeyLookupResult> login, KeyLookupResult result) {
        assertFalse(login.isDone());
        downloads.get(downloads.size() - 1).complete(result);
        return result(login);
    }

    private static KeyLookupResult result(CompletableFuture<KeyLookupResult> login) {
        assertTrue(login.isDone());
        return login.join();
    }

    private void advance(Duration time) {
        nanos += time.toNanos();
    }

    @Test
    void simultaneousLoginsWaitForOneDownload() throws Exception {
        List<CompletableFuture<KeyLookupResult>> logins = Stream.generate(() -> get("a"))
                .limit(PublicKeyCache.MAX_WAITING_LOGINS)
                .toList();
        assertInstanceOf(KeyLookupResult.Failed.class, result(get("a")));
        assertEquals(1, downloads.size());
        KeyLookupResult key = answer(logins.get(0), key("a"));
        logins.forEach(login -> assertEquals(key, result(login)));
        assertFalse(get("b").isDone(), "logins can wait again");
    }

    @Test
    void unknownIdsNeitherEvictAKeyNorBlockItsRefresh() throws Exception {
        KeyLookupResult key = answer(get("a"), key("a"));
        for (int i = 0; i < 2 * PublicKeyCache.MAX_FILES; i++) {
            answer(get("unknown" + i), ABSENT);
        }
        for (int i = 0; i < PublicKeyCache.MAX_DOWNLOADS_PER_HOST; i++) {
            assertFalse(get("slow" + i).isDone());
        }
        assertInstanceOf(KeyLookupResult.Failed.class, result(get("one-more")));
        assertEquals(key, result(get("a")));
        advance(PublicKeyCache.KEY_TTL);
        KeyLookupResult renewed = key("a");
        assertEquals(renewed, answer(get("a"), renewed));
    }

    @Test
    void aKeySurvivesAnOutageButNotItsWithdrawal() throws Exception {
        KeyLookupResult key = answer(get("a"), key("a"));
        answer(get("b"), key("b"));
        advance(PublicKeyCache.KEY_TTL);
        assertEquals(key, answer(get("a"), DOWN));
        assertEquals(key, result(get("a")));
        assertEquals(ABSENT, answer(get("b"), ABSENT));
        assertEquals(ABSENT, result(get("b")));
        advance(PublicKeyCache.STALE_KEY_TTL);
        assertEquals(DOWN, answer(get("a"), DOWN));
    }

    @Test
    void aKeySetAtADirectorysUrlDoesNotHideTheDirectory() throws Exception {
        KeyServerClient client = new KeyServerClient(cache);
        String url = "https://keys.test/server";
        KeyLookupResult inDirectory = answer(client.find(url, "a").toCompletableFuture(), key("a"));
        CompletableFuture<KeyLookupResult> login = client.find(url, "b").toCompletableFuture();
        downloads.get(1).complete(ABSENT);
        KeyLookupResult inKeySet = answer(login, key("b"));
        assertEquals(inDirectory, result(client.find(url, "a").toCompletableFuture()));
        assertEquals(inKeySet, result(client.find(url, "b").toCompletableFuture()));
    }

    @Test
    void anUnknownIdRefreshesAKeySetAtALimitedRate() throws Exception {
        KeyServerClient client = new KeyServerClient(cache);
        String url = "https://keys.test/jwks.json";
        KeyLookupResult old = answer(client.find(url, "old").toCompletableFuture(), key("old"));
        assertEquals(old, result(client.find(url, "new").toCompletableFuture()));
        advance(PublicKeyCache.RETRY_INTERVAL);
        KeyLookupResult rotated = key("new");
        assertEquals(rotated, answer(client.find(url, "new").toCompletableFuture(), rotated));
        assertEquals(2, downloads.size());
    }
}
