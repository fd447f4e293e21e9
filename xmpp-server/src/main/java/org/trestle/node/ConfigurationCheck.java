package org.trestle.node;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.trestle.admin.dns.DnsResolver;
import org.trestle.operations.cluster.ClusterConfig;
import org.trestle.operations.cluster.ClusterSecretFile;
import org.trestle.operations.diagnostics.alarms.notify.NotificationConfig;
import org.trestle.operations.sharedport.SharedPortSubsystem;
import org.trestle.operations.xmpp.LoginMechanisms;
import org.trestle.operations.xmpp.XmppService;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.console.ConfiguredSecret;
import org.trestle.runtime.console.SecretFileParser;
import org.trestle.runtime.network.HostNetwork;
import org.trestle.runtime.network.HostNetworkReader;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.pki.TlsIdentityProvider;
import org.trestle.runtime.ports.ListenAddresses;
import org.trestle.runtime.ports.PortCheck.Port;
import org.trestle.runtime.process.DataDirectoryAccess;
import org.trestle.runtime.relay.RelayAddressPlan;
import org.trestle.runtime.relay.RelayAddressPlanner;
import org.trestle.runtime.relay.RelayAddressTracker;
import org.trestle.runtime.relay.RelayPortCheck;
import org.trestle.runtime.settings.LocalNodeSettings;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Checks a node's options against this host: the files that they name, their addresses, and their ports among each
 * other. It writes nothing, and does not test whether the ports are free, because the node may be running.
 */
final class ConfigurationCheck {
    private final NodeOptions options;
    private final NodeConfig config;
    private final Set<String> problems = new LinkedHashSet<>();
    private final List<String> warnings = new ArrayList<>();
    private final List<Port> ports = new ArrayList<>();

    @FunctionalInterface
    private interface Step {
        void run() throws ConfigurationException, ConsoleException, IOException, PkiException;
    }

    private ConfigurationCheck(NodeOptions options) {
        this.options = options;
        this.config = options.node();
    }

    /**
     * The outcome of the check.
     *
     * @param problems what would keep the node or one of its services from starting
     * @param warnings what the node would run with, but raise an alarm about
     */
    record Result(List<String> problems, List<String> warnings) {}

    static Result run(NodeOptions options) {
        ConfigurationCheck check = new ConfigurationCheck(options);
        check.attempt(check::checkDataDirectory);
        ConfiguredSecrets.of(options).forEach(secret -> check.attempt(() -> check.checkSecret(secret)));
        check.attempt(check::checkCluster);
        if (!options.cluster().placement().witness()) {
            check.attempt(check::checkServices);
        }
        check.checkPortsDiffer();
        return new Result(List.copyOf(check.problems), List.copyOf(check.warnings));
    }

    private void attempt(Step step) {
        try {
            step.run();
        } catch (ConfigurationException | ConsoleException | IOException | PkiException unusable) {
            problems.add(String.valueOf(unusable.getMessage()));
        }
    }

    private void checkDataDirectory() {
        if (problems.addAll(DataDirectoryAccess.problems(config.data(), System.getenv()))) {
            return;
        }
        Path existing = config.data();
        while (existing != null && !Files.exists(existing)) {
            existing = existing.getParent();
        }
        if (existing == null || !Files.isDirectory(existing) || !Files.isWritable(existing)) {
            problems.add("the user " + System.getProperty("user.name") + " cannot use " + config.data()
                    + " as the data directory: correct trestle.data, or run this check as the node's user");
        }
    }

    /**
     * A node that has run may be using the secret, and a failed check would block its restart. The members of a cluster
     * depend on their common secret whatever it is.
     */
    private void checkSecret(ConfiguredSecret secret) throws IOException {
        SecretFileParser.Reading reading = secret.source().read();
        String objection = reading.objection();
        if (objection != null) {
            boolean mayBeInUse = Files.exists(config.data().resolve("cluster"))
                    && (!reading.isPlaceholder() || secret.option().equals(ClusterSecretFile.OPTION));
            (mayBeInUse ? warnings : problems).add(objection);
        }
    }

    private void checkCluster() throws ConsoleException {
        options.cluster().settings(config); // The call validates the node's name.
        ports.addAll(ClusterConfig.ports(config.listen()));
    }

    /** The settings that commands have stored on this node take precedence over the options, as they do at a start. */
    private void checkServices() throws IOException {
        LocalNodeSettings local = LocalNodeSettings.read(config.data());
        attempt(() -> addListeners(local));
        attempt(() -> checkRelay(local));
        if (local.certificate() == null) {
            attempt(() -> TlsIdentityProvider.configured(config.tls(), Instant.now()));
        }
        if (local.turn().certificate() == null) {
            attempt(() -> TlsIdentityProvider.configured(options.turn().tls(), Instant.now()));
        }
        attempt(() -> LoginMechanisms.authorities(options.xmpp().clients()));
        attempt(() -> NotificationConfig.read(options.source()).checkBundles());
    }

    private void addListeners(LocalNodeSettings local) throws ConsoleException {
        NodeConfig.Listen listen = config.listen();
        ports.addAll(SharedPortSubsystem.ports(listen));
        ports.addAll(XmppService.ports(config, local));
        for (InetAddress address : ListenAddresses.of(List.of(listen.address())).addresses()) {
            ports.add(new Port("HTTPS", address, listen.web(), "trestle.listen.web"));
            ports.add(new Port("HTTP", address, listen.http(), "trestle.listen.http"));
            ports.add(new Port("SSH", address, options.ssh().port(), "trestle.listen.ssh"));
            ports.add(new Port("other servers", address, listen.server(), "trestle.listen.server"));
        }
    }

    private void checkRelay(LocalNodeSettings local) throws ConsoleException, IOException {
        if (!Objects.requireNonNullElse(local.turn().enabled(), options.turn().enabled())) {
            return;
        }
        HostNetwork network = HostNetworkReader.read();
        RelayAddressPlanner.Request request = new RelayAddressPlanner.Request(
                options.turn(),
                local.turn(),
                config.listen().address(),
                config.node().address().host());
        DnsResolver resolver = new DnsResolver(local::dns);
        RelayAddressPlan plan = new RelayAddressTracker(resolver::addresses, System::nanoTime).verify(request, network);
        RelayAddressPlanner.checkPublicAddress(plan, network);
        ports.addAll(RelayPortCheck.ports(plan));
    }

    private void checkPortsDiffer() {
        for (int i = 0; i < ports.size(); i++) {
            Port port = ports.get(i);
            ports.subList(0, i).stream()
                    .filter(other -> collide(port, other))
                    .forEach(other -> problems.add(other.option() + " and " + port.option() + " both use port "
                            + port.number() + ": change one of them"));
        }
    }

    private static boolean collide(Port one, Port other) {
        return one.number() != 0
                && one.number() == other.number()
                && !one.option().equals(other.option())
                && (one.address().equals(other.address())
                        || one.address().isAnyLocalAddress()
                        || other.address().isAnyLocalAddress());
    }
}
