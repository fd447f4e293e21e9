package org.trestle.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A self-signed certificate for 127.0.0.1 and its key, as PEM files. It is its own CA. */
public record LoopbackCertificate(Path certificate, Path key) {
    public static LoopbackCertificate create(Path certificate, Path key) throws IOException {
        Files.createDirectories(certificate.getParent());
        Process openssl = new ProcessBuilder(
                        "sh",
                        "-c",
                        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=test"
                                + " -addext subjectAltName=IP:127.0.0.1 -out \"$0\" -keyout \"$1\"",
                        certificate.toString(),
                        key.toString())
                .redirectErrorStream(true)
                .start();
        byte[] output = openssl.getInputStream().readAllBytes();
        if (openssl.onExit().join().exitValue() != 0) {
            throw new IOException("openssl failed: " + new String(output, UTF_8));
        }
        return new LoopbackCertificate(certificate, key);
    }

    public String pem() throws IOException {
        return Files.readString(certificate);
    }
}
