package org.trestle.operations.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ClusterSecretFileTest {
    private static final String SECRET = "q8Zr+T0v/5mKe2Lw9XyH4g==";

    @TempDir
    Path folder;

    private String proof(byte[] content) throws IOException {
        Path file = Files.write(folder.resolve("secret"), content);
        return HexFormat.of().formatHex(new ClusterSecretFile(file).read().proveRequest(new byte[0], new byte[0]));
    }

    private String proof(String content) throws IOException {
        return proof(content.getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void theWayInWhichTheFileWasSavedDoesNotMatter() throws IOException {
        for (String form :
                List.of("%s\n", "\uFEFF%s\r\n", "\n\t%s \u00A0\r\r", "%s\u200B\u001A", "#\n# Ansible managed\n%s")) {
            assertEquals(proof(SECRET), proof(form.formatted(SECRET)), form);
        }
        for (String encoding : List.of("UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE")) {
            String text = "# Für alle\r\n" + SECRET + "é\r\n";
            assertEquals(proof(SECRET + "é"), proof(("\uFEFF" + text).getBytes(Charset.forName(encoding))));
            assertTrue(assertThrows(IOException.class, () -> proof(text.getBytes(Charset.forName(encoding))))
                    .getMessage()
                    .contains("UTF-16 needs a byte order mark"));
        }
        assertEquals(proof(SECRET), proof(SECRET.replace("/", "/\n")));
        assertEquals(proof(SECRET + "é"), proof(SECRET + "e\u0301"));
    }

    @Test
    void everyLineOfAKeyAndEveryByteOfABinaryFileCounts() throws IOException {
        assertNotEquals(proof("-----BEGIN KEY-----\nAAAA\n"), proof("-----BEGIN KEY-----\nAAAB\n"));
        assertNotEquals(proof("#" + SECRET), proof(SECRET));
        Random random = new Random(1);
        byte[] bytes = new byte[32];
        for (int round = 0; round < 100; round++) {
            random.nextBytes(bytes);
            String before = proof(bytes);
            bytes[round % bytes.length] ^= 1;
            assertNotEquals(before, proof(bytes));
        }
    }

    @Test
    void theDoctorReportsAWorldReadableFile() throws IOException {
        Path file = folder.resolve("secret");
        ClusterSecretCheck check = new ClusterSecretCheck(new ClusterSecretFile(file));
        Files.setPosixFilePermissions(Files.writeString(file, SECRET), PosixFilePermissions.fromString("rw-r--r--"));
        assertTrue(check.findings().get(0).remedy().contains("chmod o-r"));
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));
        assertEquals(List.of(), check.findings());
    }

    @Test
    void onlyAnExistingClusterAcceptsAnAmbiguousFile() throws IOException {
        ClusterSecretFile file = new ClusterSecretFile(folder.resolve("secret"));
        for (String content : List.of(
                "{\"errors\":[\"permission denied\"]}",
                "TRESTLE_CLUSTER_SECRET=",
                "TRESTLE_CLUSTER_SECRET=CHANGE-ME-BEFORE-USE",
                "vault:secret/data/trestle#cluster",
                "-----BEGIN CERTIFICATE-----\n" + SECRET)) {
            String inUse = proof(content);
            assertTrue(assertThrows(IOException.class, file::checkForNewCluster)
                    .getMessage()
                    .contains("# verbatim"));
            assertEquals(inUse, proof("# verbatim\n" + content));
            file.checkForNewCluster();
        }
        for (String content : List.of(
                SECRET + " \n",
                "CLUSTER_SECRET=" + SECRET,
                "-----BEGIN EC PRIVATE KEY-----\n" + SECRET,
                "correct horse\nbattery\nstaple")) {
            proof(content);
            file.checkForNewCluster();
        }
    }

    @Test
    void refusesWhatIsNoSecret() {
        for (String content : List.of(
                "",
                "changeme" + " ".repeat(20),
                "# put the secret into this file",
                "{{ trestle_cluster_secret }}",
                "${TRESTLE_CLUSTER_SECRET}",
                "$ANSIBLE_VAULT;1.1;AES256\n3633",
                "x".repeat(70_000))) {
            String message =
                    assertThrows(IOException.class, () -> proof(content)).getMessage();
            assertTrue(message.contains("trestle.cluster.secret-file"), message);
        }
        assertTrue(assertThrows(IOException.class, new ClusterSecretFile(folder)::read)
                .getMessage()
                .contains("not a regular file"));
        assertTrue(assertThrows(IOException.class, new ClusterSecretFile(folder.resolve("none"))::read)
                .getMessage()
                .contains("does not exist"));
    }
}
