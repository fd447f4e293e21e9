package org.trestle.feature.jitsi.token;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.math.BigInteger;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PublicKey;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.jose4j.jwk.JsonWebKey;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A public key is read in every usual form, and is never mistaken for a shared secret. */
@Tag("slow")
final class SigningKeysTest {
    private static KeyPair generate(String type) throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance(type);
        generator.initialize(type.equals("EC") ? 256 : type.equals("Ed25519") ? 255 : 2048);
        return generator.generateKeyPair();
    }

    private static String base64(byte[] bytes) {
        return Base64.getEncoder().encodeToString(bytes);
    }

    private static String pem(String label, byte[] der) {
        return "-----BEGIN " + label + "-----\n" + base64(der).replaceAll("(.{64})(?=.)", "$1\n") + "\n-----END "
                + label + "-----\n";
    }

    private static byte[] certificate(PublicKey subject, KeyPair issuer) throws Exception {
        X500Name name = new X500Name("CN=issuer");
        Date date = Date.from(Instant.EPOCH);
        return new JcaX509v3CertificateBuilder(name, BigInteger.ONE, date, date, name, subject)
                .build(new JcaContentSignerBuilder("SHA256withECDSA").build(issuer.getPrivate()))
                .getEncoded();
    }

    private static void assertContainsOnly(PublicKey key, byte[] file) throws Exception {
        SigningKeys keys = SigningKeys.parse(file);
        assertNotNull(keys, () -> new String(file, UTF_8));
        assertEquals(List.of(key), keys.keys().stream().map(SigningKey::key).toList());
        assertEquals(keys, SigningKeys.parse(keys.encode().getBytes(UTF_8)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"RSA", "EC", "Ed25519"})
    void readsEveryForm(String type) throws Exception {
        PublicKey key = generate(type).getPublic();
        KeyPair issuer = generate("EC");
        byte[] der = key.getEncoded();
        byte[] certificate = certificate(key, issuer);
        String pem = pem("PUBLIC KEY", der);
        String jwk = JsonWebKey.Factory.newJwk(key).toJson();
        for (String text : List.of(
                pem,
                pem.replace("\n", "\r"),
                pem.replace("\n", ""),
                pem.replace("\n", "\n\n  "),
                pem.replace("-----", "—"),
                "JWT_PUBLIC_KEY=\"" + pem.replace("\n", "\\n") + "\"",
                "Public key\n" + base64(der),
                pem.replaceAll("-----.*\n", ""),
                Base64.getUrlEncoder().withoutPadding().encodeToString(der),
                HexFormat.ofDelimiter(":").formatHex(der),
                base64(pem.getBytes(UTF_8)),
                base64(certificate),
                pem("CERTIFICATE", certificate) + pem("CERTIFICATE", certificate(issuer.getPublic(), issuer)),
                jwk,
                "[" + jwk + "]",
                "{\n \"keys\": [" + jwk.replace("{", "{\"kid\":\"a\",") + "," + jwk.replace("{", "{\"use\":\"enc\",")
                        + "]}",
                "{\"realm\":\"staff\",\"public_key\":\"" + base64(der) + "\"}",
                "{\"a\":\"" + pem("CERTIFICATE", certificate).replace("\n", "\\n") + "\"}")) {
            assertContainsOnly(key, text.getBytes(UTF_8));
            assertContainsOnly(key, text.getBytes(UTF_16));
        }
        assertContainsOnly(key, der);
        assertContainsOnly(key, certificate);
        if (type.equals("RSA")) {
            byte[] pkcs1 =
                    SubjectPublicKeyInfo.getInstance(der).parsePublicKey().getEncoded();
            assertContainsOnly(key, pem("RSA PUBLIC KEY", pkcs1).getBytes(UTF_8));
        }
    }

    @Test
    void namesWhatCannotVerifyTokens() throws Exception {
        KeyPair keys = generate("EC");
        String jwk = JsonWebKey.Factory.newJwk(keys.getPublic()).toJson();
        Map.ofEntries(
                        Map.entry(base64(keys.getPrivate().getEncoded()), "a private key"),
                        Map.entry(jwk.replace("{", "{\"d\":\"AA\","), "a private key"),
                        Map.entry(jwk.replace("{", "{\"alg\":\"RS256\","), "does not fit"),
                        Map.entry("'" + jwk + "'", "not plain JSON"),
                        Map.entry(jwk.substring(0, 40), "malformed JSON"),
                        Map.entry(base64(keys.getPublic().getEncoded()).substring(0, 64), "copied completely"),
                        Map.entry(base64(generate("DSA").getPublic().getEncoded()), "unsupported type"),
                        Map.entry("{\"keys\":[]}", "without keys"),
                        Map.entry("{\"kty\":\"oct\",\"k\":\"AA\"}", "shared secret"),
                        Map.entry("{\"jwks_uri\":\"https://keys.test\"}", "jwks_uri"),
                        Map.entry("ssh-rsa AAAAB3NzaC1yc2E", "ssh-keygen"),
                        Map.entry("<RSAKeyValue><Modulus>", "XML"))
                .forEach((text, cause) -> {
                    Exception refused =
                            assertThrows(KeyFormatException.class, () -> SigningKeys.parse(text.getBytes(UTF_8)), text);
                    assertTrue(String.valueOf(refused.getMessage()).contains(cause), refused.getMessage());
                });
    }

    @Test
    void secretsAreNotKeys() throws Exception {
        Random random = new Random(28);
        for (int i = 0; i < 3000; i++) {
            byte[] bytes = new byte[1 + random.nextInt(96)];
            random.nextBytes(bytes);
            for (String secret : List.of(base64(bytes), HexFormat.of().formatHex(bytes), "{" + base64(bytes))) {
                assertNull(SigningKeys.parse(secret.getBytes(UTF_8)), secret);
            }
        }
    }

    @Test
    void aDamagedKeyIsReadOrRefusedButIsNoSecret() throws Exception {
        PublicKey key = generate("EC").getPublic();
        Random random = new Random(29);
        for (String text : List.of(
                pem("PUBLIC KEY", key.getEncoded()),
                JsonWebKey.Factory.newJwk(key).toJson())) {
            for (int i = 0; i < 1000; i++) {
                byte[] file = text.getBytes(UTF_8);
                file[2 + random.nextInt(file.length - 2)] = (byte) random.nextInt(256);
                try {
                    assertNotNull(SigningKeys.parse(file), () -> new String(file, UTF_8));
                } catch (KeyFormatException refused) {
                    assertNotNull(refused.getMessage());
                }
            }
        }
    }
}
