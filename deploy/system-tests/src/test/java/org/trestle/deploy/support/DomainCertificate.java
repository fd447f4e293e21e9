package org.trestle.deploy.support;

import java.io.IOException;
import java.nio.file.Path;

/** A self-signed certificate for the test domain and its subdomains, for programs that verify it. */
public record DomainCertificate(Path key, Path certificate) {
    public static DomainCertificate create(Path directory) throws IOException, InterruptedException {
        String script = "cd \"$0\" && openssl req -x509 -newkey rsa:2048 -nodes -keyout own.key -out own.crt"
                + " -subj \"/CN=$1\" -addext \"subjectAltName=DNS:$1,DNS:*.$1\"";
        Shell.run("sh", "-c", script, directory.toString(), ProcessCluster.DOMAIN);
        return new DomainCertificate(directory.resolve("own.key"), directory.resolve("own.crt"));
    }

    /** Returns the options with which a node uses this certificate. */
    public String nodeOptions() {
        return "trestle.tls { key = \"%s\", certificate = \"%s\" }\n".formatted(key, certificate);
    }
}
