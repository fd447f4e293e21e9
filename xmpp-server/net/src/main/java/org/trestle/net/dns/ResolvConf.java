package org.trestle.net.dns;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.xbill.DNS.SimpleResolver;
import org.xbill.DNS.config.ResolvConfResolverConfigProvider;

/**
 * The resolvers to query, and how (resolv.conf(5)). Search domains do not apply, because only absolute names are looked up.
 *
 * <p>The file is read for each lookup. Each resolver is tried for a second, and then each with the full timeout and
 * without EDNS. Only a resolver's failure, such as SERVFAIL, leads to the next one.
 *
 * @param timeout how long a slow resolver may take to answer
 * @param tcp whether queries use TCP from the start
 */
public record ResolvConf(List<InetSocketAddress> servers, Duration timeout, boolean tcp) {
    private static final Path FILE = Path.of("/etc/resolv.conf");
    private static final int DEFAULT_TIMEOUT_SECONDS = 5;
    private static final int MAX_TIMEOUT_SECONDS = 30;

    /** The value must look like an address, because dnsjava would look up a name, and fails if there is no value. */
    private static final Pattern NAMESERVER =
            Pattern.compile("\\s*nameserver\\s+([0-9.]+|[0-9a-fA-F]*:[0-9a-fA-F:.]+(%[^\\s#;]+)?)([\\s#;].*)?");

    private static final Pattern OPTIONS = Pattern.compile("\\s*options\\s([^#;]*).*");
    private static final Pattern TIMEOUT = Pattern.compile("timeout:(\\d{1,9})");

    public ResolvConf {
        servers = List.copyOf(servers);
    }

    /** Returns the C library's defaults with these resolvers. */
    public static ResolvConf of(List<InetSocketAddress> servers) {
        return new ResolvConf(servers, Duration.ofSeconds(DEFAULT_TIMEOUT_SECONDS), false);
    }

    /** Reads the host's file. Call it for each lookup, because DHCP, a VPN or an operator may replace the file at any time. */
    public static ResolvConf read() {
        return read(FILE);
    }

    /** Like the C library, ignores every line that is unusable, and uses the local host if no resolver remains. */
    static ResolvConf read(Path file) {
        Nameservers nameservers = new Nameservers();
        int seconds = DEFAULT_TIMEOUT_SECONDS;
        boolean tcp = false;
        try {
            for (String line : Files.readAllLines(file, ISO_8859_1)) {
                Matcher nameserver = NAMESERVER.matcher(line);
                if (nameserver.matches()) {
                    nameservers.add(nameserver.group(1));
                }
                Matcher options = OPTIONS.matcher(line);
                for (String option : (options.matches() ? options.group(1) : "").split("\\s+", -1)) {
                    Matcher timeout = TIMEOUT.matcher(option);
                    seconds = timeout.matches() ? Integer.parseInt(timeout.group(1)) : seconds;
                    tcp |= option.equals("use-vc");
                }
            }
        } catch (IOException missing) {
            return of(List.of(local()));
        }
        return new ResolvConf(
                nameservers.servers().isEmpty() ? List.of(local()) : nameservers.servers(),
                Duration.ofSeconds(Math.max(1, Math.min(seconds, MAX_TIMEOUT_SECONDS))),
                tcp);
    }

    private static InetSocketAddress local() {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), SimpleResolver.DEFAULT_PORT);
    }

    /** The library's list, which follows Java's preference for an address family. */
    private static final class Nameservers extends ResolvConfResolverConfigProvider {
        void add(String address) throws IOException {
            parseResolvConf(new ByteArrayInputStream(("nameserver " + address).getBytes(ISO_8859_1)));
        }

        @Override
        protected void addNameserver(InetSocketAddress server) {
            if (!server.isUnresolved()) {
                super.addNameserver(server.getAddress().isAnyLocalAddress() ? local() : server);
            }
        }
    }
}
