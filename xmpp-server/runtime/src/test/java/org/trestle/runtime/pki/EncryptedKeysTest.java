package org.trestle.runtime.pki;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.InputStream;
import java.math.BigInteger;
import java.util.Objects;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.crypto.params.ECPrivateKeyParameters;
import org.bouncycastle.crypto.util.PrivateKeyFactory;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.pki.PemText;

/** Tests with keys that OpenSSL encrypted. */
final class EncryptedKeysTest {
    private static final char[] PASSWORD = "open sesame".toCharArray();

    @Test
    void unlocksBothForms() throws Exception {
        PrivateKeyInfo one = EncryptedKeys.unlock(file("pkcs8.key"), PASSWORD).key();
        PrivateKeyInfo other =
                EncryptedKeys.unlock(file("traditional.key"), PASSWORD).key();
        assertEquals(secret(one), secret(other));
        assertEquals(secret(one), secret(new PkiFile("written", PemText.write(one)).key()));
    }

    private static BigInteger secret(PrivateKeyInfo key) throws IOException {
        return ((ECPrivateKeyParameters) PrivateKeyFactory.createKey(key)).getD();
    }

    @Test
    void unlocksKeysOfOlderCiphers() throws Exception {
        assertEquals(
                PKCSObjectIdentifiers.rsaEncryption,
                EncryptedKeys.unlock(file("pkcs12-kind.key"), PASSWORD)
                        .key()
                        .getPrivateKeyAlgorithm()
                        .getAlgorithm());
    }

    @Test
    void emptyPasswordNeedsNoPrompt() throws Exception {
        for (String name : new String[] {"no-password.pfx", "no-password-older.pfx"}) {
            EncryptedKeys.Unlocked unlocked = EncryptedKeys.unlockWithoutPassword(file(name));
            assertNotNull(unlocked, name);
            assertTrue(KeyAlgorithm.matches(
                    unlocked.key(), unlocked.certificates().get(0).getSubjectPublicKeyInfo()));
        }
        assertNull(EncryptedKeys.unlockWithoutPassword(file("password.pfx")));
        assertNull(EncryptedKeys.unlockWithoutPassword(file("pkcs8.key")));
    }

    @Test
    void reportsAWrongPassword() {
        for (String name : new String[] {"pkcs8.key", "traditional.key", "pkcs12-kind.key"}) {
            PkiException wrong = assertThrows(
                    PkiException.class, () -> EncryptedKeys.unlock(file(name), "open barley".toCharArray()));
            assertEquals("this is not the password of " + name, wrong.getMessage());
        }
    }

    private static PkiFile file(String name) throws IOException {
        try (InputStream file = Objects.requireNonNull(EncryptedKeysTest.class.getResourceAsStream("/keys/" + name))) {
            return new PkiFile(name, file.readAllBytes());
        }
    }
}
