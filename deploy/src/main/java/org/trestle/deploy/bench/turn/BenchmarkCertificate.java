package org.trestle.deploy.bench.turn;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.trestle.deploy.bench.ServerProcess;

/**
 * A P-256 key and certificate like those that the relay generates, so that no server benefits from a cheaper key type.
 */
record BenchmarkCertificate(Path key, Path certificate) {

    static BenchmarkCertificate in(Path directory) throws IOException {
        BenchmarkCertificate keys =
                new BenchmarkCertificate(directory.resolve("key.pem"), directory.resolve("certificate.pem"));
        if (!Files.exists(keys.certificate)) {
            ServerProcess.outputOrEmpty(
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
                    "/CN=bench.local",
                    "-keyout",
                    keys.key.toString(),
                    "-out",
                    keys.certificate.toString());
        }
        return keys;
    }
}
