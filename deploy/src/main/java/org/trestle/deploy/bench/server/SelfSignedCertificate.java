package org.trestle.deploy.bench.server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.trestle.deploy.bench.ServerProcess;

/** Creates P-256 certificates like those that a node generates, so that no server benefits from a cheaper key type. */
public final class SelfSignedCertificate {

    private SelfSignedCertificate() {}

    public static void create(Path key, Path certificate, String domain) throws IOException {
        ServerProcess.run(
                new ProcessBuilder(
                        "openssl",
                        "req",
                        "-x509",
                        "-newkey",
                        "ec",
                        "-pkeyopt",
                        "ec_paramgen_curve:prime256v1",
                        "-nodes",
                        "-days",
                        "30",
                        "-subj",
                        "/CN=" + domain,
                        "-addext",
                        "subjectAltName=DNS:" + domain,
                        "-keyout",
                        key.toString(),
                        "-out",
                        certificate.toString()),
                "");
    }

    /** Writes the certificate and the key to one file. */
    public static void join(Path key, Path certificate, Path both) throws IOException {
        Files.writeString(both, Files.readString(certificate) + Files.readString(key));
    }
}
