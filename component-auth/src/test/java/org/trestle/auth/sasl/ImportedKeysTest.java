package org.trestle.auth.sasl;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.InstantSource;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.auth.accounts.AccountImportExport;
import org.trestle.auth.accounts.DeletedAccountTombstones;
import org.trestle.auth.accounts.ReplicatedAccountStore;
import org.trestle.auth.accounts.ServedDomains;
import org.trestle.auth.scram.ScramHash;
import org.trestle.auth.scram.ScramKey;

/** Logs in to accounts that were created from the SCRAM keys of another server. */
@Tag("slow")
@Tag("selection")
final class ImportedKeysTest extends MechanismsHarness {
    private static final String USER = "user@trestle.test";

    /** The key of the password "pencil" in the example of RFC 5802 section 5. */
    private static final ScramKey PENCIL = new ScramKey(
            ScramHash.SHA_1,
            decode("QSXCR+Q6sek8bf92"),
            4096,
            decode("6dlGYMOdZcOPutkcNY8U2g7vK9Y="),
            decode("D+CSWLOshSulAsxiupA+qs2/fTE="));

    private final AccountImportExport transfer = accounts.transfer();

    @Test
    void offersOnlyMechanismsForWhichTheAccountHasKeys() throws Exception {
        List<String> all = offered(TLS);
        create(new AccountImportExport.Entry(USER, null, List.of(PENCIL)));
        List<String> sha1 = List.of("SCRAM-SHA-1-PLUS", "SCRAM-SHA-1", "PLAIN");
        assertEquals(sha1, offered(TLS));
        assertEquals(sha1, mechanisms.offer("trestle.test", TLS, USER).mechanisms());
        assertEquals(
                all, mechanisms.offer("trestle.test", TLS, "alice@trestle.test").mechanisms());
        assertEquals(
                all,
                mechanisms.offer("trestle.test", TLS, "nobody@trestle.test").mechanisms());
        assertEquals(all, mechanisms.offer("other.test", TLS).mechanisms());
        success(scram("SCRAM-SHA-1-PLUS", "user", "pencil", TLS, END_POINT));
        assertEquals("not-authorized", condition(scram("SCRAM-SHA-1", "user", "fountain pen", TLS, null)));
        assertEquals(
                Set.of(ScramHash.SHA_1),
                new ReplicatedAccountStore(
                                tables,
                                derivation,
                                InstantSource.system(),
                                ServedDomains.ANY,
                                new DeletedAccountTombstones(tables))
                        .hashes("trestle.test", null));
        accounts.del(USER).toCompletableFuture().get(60, TimeUnit.SECONDS);
        assertEquals(all, offered(TLS));
    }

    @Test
    void aPlainLoginAddsTheMissingKeysAndKeepsTheImportedOne() throws Exception {
        create(new AccountImportExport.Entry(USER, null, List.of(PENCIL)));
        CompletableFuture<Void> upgraded = new CompletableFuture<>();
        tables.watch("users", (before, after) -> upgraded.complete(null));
        assertEquals("not-authorized", condition(plain("\0user\0pen")));
        success(plain("\0user\0pencil"));
        upgraded.get(60, TimeUnit.SECONDS);
        success(scram("SCRAM-SHA-512", "user", "pencil", TLS, null));
        assertArrayEquals(PENCIL.salt(), transfer.keys(USER).get(0).salt());
    }

    @Test
    void aPasswordChangeReplacesTheImportedKey() throws Exception {
        create(new AccountImportExport.Entry(USER, null, List.of(PENCIL)));
        accounts.admin(USER, true).toCompletableFuture().get(60, TimeUnit.SECONDS);
        success(scram("SCRAM-SHA-1", "user", "pencil", TLS, null));
        accounts.passwd(USER, "fountain pen").toCompletableFuture().get(60, TimeUnit.SECONDS);
        success(scram("SCRAM-SHA-256", "user", "fountain pen", TLS, null));
        assertEquals("not-authorized", condition(scram("SCRAM-SHA-1", "user", "pencil", TLS, null)));
    }

    @Test
    void reportsTheOutcomeOfEachEntry() throws Exception {
        assertEquals(
                "[CREATED, EXISTS, EXISTS, REFUSED, REFUSED, CREATED]",
                create(
                        new AccountImportExport.Entry("Bob@trestle.test", "secret", List.of()),
                        new AccountImportExport.Entry("bob@trestle.test", "other", List.of()),
                        new AccountImportExport.Entry("alice@trestle.test", "other", List.of()),
                        new AccountImportExport.Entry("no domain", "other", List.of()),
                        new AccountImportExport.Entry(USER, null, List.of(PENCIL, PENCIL)),
                        new AccountImportExport.Entry("carol@trestle.test", null, List.of())));
        success(scram("SCRAM-SHA-512", "bob", "secret", TLS, null));
        assertEquals("not-authorized", condition(plain("\0carol\0anything")));
    }

    private String create(AccountImportExport.Entry... entries) throws Exception {
        return transfer.create(List.of(entries)).toCompletableFuture().get(60, TimeUnit.SECONDS).stream()
                .map(AccountImportExport.Result::outcome)
                .toList()
                .toString();
    }

    private static byte[] decode(String base64) {
        return Base64.getDecoder().decode(base64);
    }
}
