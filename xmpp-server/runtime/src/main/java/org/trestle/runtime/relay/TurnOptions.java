package org.trestle.runtime.relay;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.trestle.base.address.IdnConverter;
import org.trestle.base.address.IpNetwork;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.HostName;
import org.trestle.runtime.config.Options;
import org.trestle.runtime.network.InterfaceLetters;
import org.trestle.turn.credentials.CredentialSnapshot;
import org.trestle.turn.credentials.StaticUser;
import org.trestle.turn.credentials.TurnRestSharedSecret;
import org.trestle.turn.policy.AllowedPeers;
import org.trestle.turn.relay.RelaySettings;

/** Reads {@code trestle.turn}. */
public final class TurnOptions {
    private static final String TURN = "trestle.turn.";
    private static final int MAX_COUNT = 1_000_000;
    private static final long MAX_BYTES_PER_SECOND = 1L << 40;
    private static final Duration MAX_DRAIN_TIMEOUT = Duration.ofHours(24);
    private static final String NETWORKS =
            "a list of networks, such as [\"10.1.0.0/16\", \"192.0.2.7/32\", \"fd00::/8\"]";
    private static final String ALLOWED_PEERS =
            NETWORKS + ", or of addresses with UDP ports, such as \"10.1.0.7:10000\" or \"[fd00::7]:10000-20000\"";
    private static final String USERS =
            "a list of users, such as [\"name:password\"], each once, with names of at most "
                    + StaticUser.MAX_NAME_BYTES + " octets";
    private static final String KEYS = "a list of at most " + CredentialSnapshot.MAX_KEYS + " keys of "
            + TurnRestSharedSecret.MIN_SECRET_LENGTH + " characters or more, each once";
    private static final String REALM = "1 to " + RelaySettings.MAX_REALM_BYTES
            + " printable octets, such as \"turn\", or null for \"trestle\": it need not be a "
            + "domain, and it must be short because it is part of the response to small " + "unauthenticated packets";

    private TurnOptions() {}

    public static TurnConfig read(Options options) throws ConfigurationException {
        return new TurnConfig(
                options.flag(TURN + "enabled"),
                realm(options),
                InterfaceLetters.resolve(options.list(
                        TURN + "listen", "a list of addresses or interfaces, such as [\"eth0\"]", word -> word)),
                options.listenPort(TURN + "port"),
                options.optionalListenPort(TURN + "tls-port"),
                options.portOr(TURN + "public-port", 0),
                options.portOr(TURN + "public-tls-port", 0),
                options.flag(TURN + "dtls"),
                options.flag(TURN + "icmp"),
                address(options, "relay-address"),
                publicHost(options, TURN + "public-address"),
                name(options),
                ports(options),
                options.keyAndCertificate(TURN + "tls."),
                options.list(TURN + "proxies", NETWORKS, IpNetwork::of),
                options.list(TURN + "peers.allow", ALLOWED_PEERS, AllowedPeers::of),
                options.list(TURN + "peers.deny", NETWORKS, IpNetwork::of),
                options.flag(TURN + "peers.loopback"),
                quotas(options),
                new TurnConfig.Limits(
                        options.count(TURN + "limits.connections", 1, MAX_COUNT),
                        options.count(TURN + "limits.connections-per-address", 1, MAX_COUNT)),
                options.duration(TURN + "drain", Duration.ZERO, MAX_DRAIN_TIMEOUT),
                users(options),
                keys(options));
    }

    private static @Nullable String realm(Options options) throws ConfigurationException {
        String realm = options.textOrNull(TURN + "realm");
        if (realm != null
                && (realm.getBytes(StandardCharsets.UTF_8).length > RelaySettings.MAX_REALM_BYTES
                        || !realm.equals(TerminalEscaper.of(realm)))) {
            throw options.invalid(TURN + "realm", REALM);
        }
        return realm;
    }

    /** Reads an option that has a public address or its DNS name. */
    public static @Nullable String publicHost(Options options, String option) throws ConfigurationException {
        String text = options.textOrNull(option);
        if (text == null) {
            return null;
        }
        InetAddress address = NetUtil.createInetAddressFromIpAddressString(text);
        String host = address == null ? IdnConverter.host(text) : text;
        if (address == null
                ? !HostName.isResolvable(host)
                : address.isAnyLocalAddress() || address.isMulticastAddress()) {
            throw options.invalid(option, "the address of a single host, as clients see it, its DNS name, or null");
        }
        return host;
    }

    private static @Nullable String name(Options options) throws ConfigurationException {
        String typed = options.textOrNull(TURN + "name");
        String name = typed == null ? null : IdnConverter.host(typed);
        String problem = name == null ? null : HostName.problem(name);
        if (problem != null) {
            throw options.invalid(
                    TURN + "name", "the name of this host, such as turn1.example.com, or null; this " + problem);
        }
        return name;
    }

    private static @Nullable String address(Options options, String name) throws ConfigurationException {
        String text = options.textOrNull(TURN + name);
        if (text != null && NetUtil.createInetAddressFromIpAddressString(text) == null) {
            throw options.invalid(TURN + name, "an IPv4 or IPv6 address, or null");
        }
        return text;
    }

    private static TurnConfig.PortRange ports(Options options) throws ConfigurationException {
        String name = TURN + "relay-ports";
        String text = options.text(name);
        String expected = "a range of ports from 1024 to 65535, the lower one first, such as \"24000-29999\"";
        String[] ends = text.split("-", -1);
        try {
            TurnConfig.PortRange range = new TurnConfig.PortRange(
                    Integer.parseInt(ends[0].strip()), Integer.parseInt(ends[ends.length - 1].strip()));
            if (ends.length == 2 && range.first() >= 1024 && range.last() <= 65535 && range.size() >= 2) {
                return range;
            }
        } catch (NumberFormatException notNumbers) {
            throw options.invalid(name, expected);
        }
        throw options.invalid(name, expected);
    }

    private static TurnConfig.Quotas quotas(Options options) throws ConfigurationException {
        String quotas = TURN + "quotas.";
        return new TurnConfig.Quotas(
                options.count(quotas + "allocations", 1, MAX_COUNT),
                options.count(quotas + "allocations-per-user", 1, MAX_COUNT),
                options.count(quotas + "allocations-per-address", 1, MAX_COUNT),
                options.count(quotas + "permissions", 1, 10_000),
                options.count(quotas + "channels", 1, 4096),
                options.size(quotas + "bytes-per-allocation", MAX_BYTES_PER_SECOND),
                options.size(quotas + "bytes-per-user", MAX_BYTES_PER_SECOND),
                options.size(quotas + "bytes", MAX_BYTES_PER_SECOND),
                options.count(quotas + "challenges", 1, MAX_COUNT));
    }

    /** Parses a user. The exception never includes the invalid text, because it may contain a password. */
    private static StaticUser user(String text) {
        int colon = text.indexOf(':');
        if (colon < 1 || colon == text.length() - 1) {
            throw new IllegalArgumentException("not name:password");
        }
        String name = text.substring(0, colon);
        if (name.getBytes(StandardCharsets.UTF_8).length > StaticUser.MAX_NAME_BYTES) {
            throw new IllegalArgumentException("too long");
        }
        return new StaticUser(name, text.substring(colon + 1));
    }

    private static List<StaticUser> users(Options options) throws ConfigurationException {
        List<StaticUser> users = options.list(TURN + "users", USERS, TurnOptions::user);
        if (users.stream().map(StaticUser::name).distinct().count() < users.size()) {
            throw options.invalid(TURN + "users", USERS);
        }
        // An option that an earlier release has accepted must not keep the node from starting.
        users.stream()
                .filter(user -> StaticUser.isCoturnKey(user.password()))
                .forEach(user -> LoggerFactory.getLogger(TurnOptions.class)
                        .warn(
                                "the password of {} in {}users is {}; enter the password itself",
                                user.name(),
                                TURN,
                                StaticUser.COTURN_KEY_PROBLEM));
        return users;
    }

    private static List<TurnRestSharedSecret> keys(Options options) throws ConfigurationException {
        List<String> texts = options.list(TURN + "keys", KEYS, text -> {
            if (text.length() < TurnRestSharedSecret.MIN_SECRET_LENGTH) {
                throw new IllegalArgumentException("too short");
            }
            return text;
        });
        if (texts.size() > CredentialSnapshot.MAX_KEYS || Set.copyOf(texts).size() < texts.size()) {
            throw options.invalid(TURN + "keys", KEYS);
        }
        List<TurnRestSharedSecret> keys = new ArrayList<>();
        for (String text : texts) {
            keys.add(new TurnRestSharedSecret(keys.size() + 1, text, Instant.EPOCH, null));
        }
        return keys;
    }
}
