package org.trestle.node;

import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.IpNetwork;
import org.trestle.net.outbound.OutboundHttpDefaults;
import org.trestle.net.outbound.OutboundProxySelector;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.Options;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.pki.PkiFile;

/** Reads the section {@code trestle.outbound}. */
final class OutboundHttpOptions {
    private static final String PROXY = "trestle.outbound.proxy";
    private static final String BUNDLE = "trestle.outbound.bundle";

    private OutboundHttpOptions() {}

    static OutboundHttpDefaults read(Options options) throws ConfigurationException {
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
            return PkiFile.of(file).certificatesAsPem();
        } catch (PkiException unusable) {
            throw options.invalid(BUNDLE, "a readable file with certificates (" + unusable.getMessage() + ")");
        }
    }
}
