package org.trestle.deploy.bench.server;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.trestle.deploy.bench.ServerProcess;

/** A P-256 key and certificate like those that Trestle generates, so that no server benefits from a cheaper key type. */
public record BenchmarkCertificate(Path key, Path certificate) {
    private static final String COMMAND =
            "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 30";

    /** Writes a new key and a self-signed certificate for the domain to the directory. */
    public static BenchmarkCertificate create(Path directory, String domain) throws IOException {
        Path key = directory.resolve("bench.key");
        Path certificate = directory.resolve("bench.crt");
        ProcessBuilder openssl = new ProcessBuilder(COMMAND.split(" "));
        openssl.command().addAll(List.of("-subj", "/CN=" + domain, "-addext", "subjectAltName=DNS:" + domain));
        openssl.command().addAll(List.of("-keyout", key.toString(), "-out", certificate.toString()));
        ServerProcess.run(openssl, "");
        return new BenchmarkCertificate(key, certificate);
    }
}
