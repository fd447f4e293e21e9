package org.trestle.xmpp.feature;

import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Principal;
import org.trestle.cluster.api.ListenerRegistration;

/** Services outside XMPP that connected entities may use, such as TURN relays (XEP-0215). Thread-safe. */
public interface ExtDiscoServiceProvider {

    /**
     * One external service.
     *
     * @param type {@code stun}, {@code turn} or {@code turns}
     * @param transport {@code udp} or {@code tcp}
     * @param ipv6Alternative whether this is the IPv6 address of a service that is also offered at an IPv4 address
     */
    record Service(String type, String transport, String host, int port, boolean ipv6Alternative) {
        public Service(String type, String transport, String host, int port) {
            this(type, transport, host, port, false);
        }

        /** Returns this service with its host as a URL has it, which puts an IPv6 address in brackets. */
        public Service withUrlHost() {
            return host.contains(":") && !host.startsWith("[")
                    ? new Service(type, transport, "[" + host + "]", port, ipv6Alternative)
                    : this;
        }

        /** Returns the services, followed by an alternative for each one at {@code ipv4Host} unless {@code ipv6Host} is empty. */
        public static List<Service> withIpv6(List<Service> services, String ipv4Host, String ipv6Host) {
            return Stream.concat(
                            services.stream(),
                            services.stream()
                                    .filter(each -> !ipv6Host.isEmpty() && each.host.equals(ipv4Host))
                                    .map(each -> new Service(each.type, each.transport, ipv6Host, each.port, true)))
                    .toList();
        }
    }

    /** Credentials for one entity. {@code expires} is null if they have no known expiry time. */
    record Login(String username, String password, @Nullable Instant expires) {
        @Override
        public String toString() {
            return "Login[" + username + "]";
        }
    }

    /** Returns the services that are available now, in order of preference. */
    List<Service> services();

    /**
     * A service and its location.
     *
     * @param site the site label; empty if there is none
     */
    record Offer(Service service, String site) {}

    /**
     * Returns the same services as {@link #services}, with those of the requester's site first.
     *
     * @param edge the name of the edge through which the requester is connected, or null
     * @param site the site label that the requester has stated; if empty, that of the edge or of this node applies
     */
    default List<Offer> offers(@Nullable String edge, String site) {
        return services().stream().map(service -> new Offer(service, "")).toList();
    }

    /** Returns new credentials for all services that require them, or null if none can be issued now. */
    @Nullable
    Login login(String name);

    /** Credentials for each service, all issued at the same time. */
    @FunctionalInterface
    interface Logins {
        @Nullable
        Login of(Service service);
    }

    /**
     * Issues new credentials for each service. Services that can check it end them when the session's login is revoked.
     *
     * @param loginReference identifies that login, as {@link FeatureServices#loginReference} does; or empty
     * @param payer decides which share of a relay the credentials may use; see {@link FeatureServices#principalOf}
     */
    default Logins logins(String name, String loginReference, Principal payer) {
        Login all = login(name);
        return service -> all;
    }

    /**
     * Returns the services to announce to clients that connect through an edge proxy in the DMZ. These clients cannot
     * reach addresses in the internal network.
     */
    default ExtDiscoServiceProvider outside() {
        return this;
    }

    /** Calls {@code changed} when services appear, disappear or require different credentials. It must not block. */
    ListenerRegistration onChange(Runnable changed);

    /** An implementation that offers no external services. */
    ExtDiscoServiceProvider NONE = new ExtDiscoServiceProvider() {
        @Override
        public List<Service> services() {
            return List.of();
        }

        @Override
        public @Nullable Login login(String name) {
            return null;
        }

        @Override
        public ListenerRegistration onChange(Runnable changed) {
            return () -> {};
        }
    };
}
