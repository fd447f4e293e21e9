package org.trestle.bridge.connector;

import io.netty.channel.Channel;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.trestle.bridge.link.FailoverLink;
import org.trestle.bridge.link.ProgramPolicy;
import org.trestle.deploy.simulation.runtime.SimChannel;
import org.trestle.deploy.simulation.runtime.SimLoop;
import org.trestle.deploy.simulation.runtime.SimSocket;
import org.trestle.protocol.jid.DomainJid;

/** The component port of a real connector on a simulated thread, with the default timeouts. */
public final class SimulatedConnector implements LocalComponents.Host {
    public static final ProgramPolicy.Timeouts TIMEOUTS =
            new ProgramPolicy.Timeouts(Duration.ofSeconds(30), Duration.ofSeconds(12));

    private final SimLoop loop;
    private final BooleanSupplier hasUnreadInput;
    private final Function<String, CompletionStage<?>> commands;
    private LocalComponents components;

    /** @param commands receives "promote" and "demote"; null if the connector does not control the program */
    public SimulatedConnector(
            SimLoop loop,
            FailoverLink.Environment environment,
            DomainJid component,
            String secret,
            BooleanSupplier hasUnreadInput,
            Function<String, CompletionStage<?>> commands) {
        this.loop = loop;
        this.hasUnreadInput = hasUnreadInput;
        this.commands = commands;
        String[] nameAndParent = component.domain().split("\\.", 2);
        ConnectorConfig config = new ConnectorConfig(
                null,
                Map.of(nameAndParent[0], List.of(secret)),
                List.of(nameAndParent[1]),
                List.of(),
                0,
                0,
                null,
                false,
                null,
                environment.giveUpAfter(),
                new ProgramOptions(
                        TIMEOUTS,
                        commands == null ? List.of() : List.of(component),
                        List.of("promote"),
                        List.of("demote")),
                null,
                "",
                null);
        loop.runNow(() -> {
            components = new LocalComponents(() -> config, () -> environment, this);
            components.configure();
        });
    }

    public void accept(SimSocket socket) {
        SimChannel channel = new SimChannel(socket);
        channel.pipeline().addLast(new LocalComponentStream(components));
        loop.register(channel);
    }

    @Override
    public CompletionStage<Boolean> hasUnreadInput(Channel channel) {
        return CompletableFuture.completedFuture(hasUnreadInput.getAsBoolean());
    }

    @Override
    public CompletionStage<?> run(List<String> command, DomainJid component) {
        return commands.apply(command.get(0));
    }
}
