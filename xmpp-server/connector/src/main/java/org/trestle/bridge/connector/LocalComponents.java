package org.trestle.bridge.connector;

import io.netty.channel.Channel;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BoundedMap;
import org.trestle.base.time.Timers;
import org.trestle.bridge.link.ComponentLink;
import org.trestle.bridge.link.FailoverLink;
import org.trestle.bridge.link.ProgramPolicy;
import org.trestle.protocol.jid.DomainJid;

/** The components of one connector: the stream of each, what is known of its program, and its launcher. Confined to the event loop. */
final class LocalComponents {
    private static final int MAX_POLICIES = 256;

    /** What the components need from the operating system. The stages may complete on any thread. */
    interface Host {
        /** Finds out whether the program has left input of this connection unread. The result is false if that cannot be known. */
        CompletionStage<Boolean> hasUnreadInput(Channel channel);

        /** Runs a command of the operator for a component. The stage completes when the command has ended, also if it has failed. */
        CompletionStage<?> run(List<String> command, DomainJid component);
    }

    private final Supplier<ConnectorConfig> config;
    private final Supplier<FailoverLink.Environment> environment;
    private final Host host;
    private final Timers timers;
    private final Map<DomainJid, LocalComponentStream> streams = new HashMap<>();
    private final Map<DomainJid, ProgramPolicy> policies = BoundedMap.lru(MAX_POLICIES);
    private final Map<DomainJid, ProgramLauncher> launchers = new HashMap<>();

    LocalComponents(Supplier<ConnectorConfig> config, Supplier<FailoverLink.Environment> environment, Host host) {
        this.config = config;
        this.environment = environment;
        this.host = host;
        timers = environment.get().timers();
    }

    ConnectorConfig config() {
        return config.get();
    }

    Timers timers() {
        return timers;
    }

    long nanos() {
        return timers.nanos();
    }

    CompletionStage<Boolean> hasUnreadInput(Channel channel) {
        return host.hasUnreadInput(channel);
    }

    CompletionStage<?> run(List<String> command, DomainJid component) {
        return host.run(command, component);
    }

    /** Returns the component's stream, or null if it has none that is open. */
    @Nullable
    LocalComponentStream streamOf(DomainJid component) {
        LocalComponentStream stream = streams.get(component);
        return stream == null || stream.hasEnded() ? null : stream;
    }

    /** Makes this the component's stream, and ends its previous one. */
    void register(DomainJid component, LocalComponentStream stream) {
        LocalComponentStream previous = streams.put(component, stream);
        stream.finished().thenRun(() -> streams.remove(component, stream));
        if (previous != null) {
            previous.end("conflict", "a newer connection of " + component + " has replaced this one");
        }
    }

    @Nullable
    ProgramLauncher launcherOf(DomainJid component) {
        return launchers.get(component);
    }

    ProgramPolicy policyOf(DomainJid component) {
        return policies.computeIfAbsent(
                component, first -> new ProgramPolicy(() -> config().program().timeouts()));
    }

    ComponentLink newLink(DomainJid component, String secret, FailoverLink.Listener listener) {
        return new ComponentLink(
                environment.get(),
                component,
                config().serverOf(component),
                secret,
                !config().site().isEmpty(),
                listener);
    }

    /** Applies the configuration. It ends the streams whose secret is gone, and starts and stops launchers. */
    void configure() {
        Map.copyOf(streams).forEach((domain, stream) -> {
            if (!stream.hasValidSecret()) {
                stream.end("not-authorized", "the connector's configuration no longer has this secret of " + domain);
            }
        });
        List<DomainJid> controlled = config().program().controlled();
        Map.copyOf(launchers).forEach((domain, launcher) -> {
            if (!controlled.contains(domain)) {
                launchers.remove(domain);
                launcher.close();
            }
        });
        controlled.forEach(domain -> launchers.computeIfAbsent(domain, first -> ProgramLauncher.start(this, domain)));
    }

    /** Returns the links with which launchers stand in for programs that are not running. */
    List<FailoverLink.Status> launcherLinks() {
        return launchers.values().stream()
                .flatMap(each -> each.linkStatus().stream())
                .toList();
    }

    /** Demotes the programs that this connector has promoted. Their streams must have been ended. */
    CompletableFuture<?> stopLaunchers() {
        return CompletableFuture.allOf(launchers.entrySet().stream()
                .map(each -> each.getValue()
                        .closeAndDemote(inputEndOf(each.getKey()))
                        .toCompletableFuture())
                .toArray(CompletableFuture<?>[]::new));
    }

    private CompletionStage<?> inputEndOf(DomainJid component) {
        LocalComponentStream stream = streams.get(component);
        return stream == null ? CompletableFuture.completedFuture(null) : stream.inputEnded();
    }
}
