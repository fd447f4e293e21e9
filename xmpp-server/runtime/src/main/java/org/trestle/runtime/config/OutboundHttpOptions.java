package org.trestle.runtime.config;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.csv.TextDecoder;
import org.trestle.base.address.IpNetwork;
import org.trestle.net.RemoteServerTrustManager;
import org.trestle.net.outbound.OutboundHttpDefaults;
import org.trestle.net.outbound.OutboundProxySelector;

/** Reads the section {@code trestle.outbound}. */
public final class OutboundHttpOptions {
    private static final String PROXY = "trestle.outbound.proxy";
    private static final String BUNDLE = "trestle.outbound.bundle";

    private OutboundHttpOptions() {}

    public static OutboundHttpDefaults read(Options options) throws ConfigurationException {
        List<String> direct = options.list("trestle.outbound.no-proxy", "domains, addresses and networks", entry -> {
            if (entry.contains("/")) {
                return IpNetwork.of(entry).toString();
            }
            if (!entry.matches("(\\*?\\.)?[\\w.-]+|[0-9A-Fa-f:.]+")) {
                throw new IllegalArgumentException("not a domain or an address");
            }
            return entry;
        });
        String proxy = options.textOrNull(PROXY);
        try {
            return new OutboundHttpDefaults(
                    proxy == null ? null : new OutboundProxySelector(proxy, direct), roots(options));
        } catch (IllegalArgumentException invalid) {
            throw options.invalid(PROXY, "a URL of the form http://HOST:PORT, without a user or a password");
        }
    }

    private static @Nullable String roots(Options options) throws ConfigurationException {
        Path file = options.pathOrNull(BUNDLE);
        if (file == null) {
            return null;
        }
        try {
            String pem = TextDecoder.decode(Files.readAllBytes(file));
            if (!RemoteServerTrustManager.certificates(pem).isEmpty()) {
                return pem;
            }
        } catch (IOException | CertificateException unusable) {
            throw options.invalid(BUNDLE, "a readable file with certificates in PEM format");
        }
        throw options.invalid(BUNDLE, "a file with at least one certificate");
    }
}
