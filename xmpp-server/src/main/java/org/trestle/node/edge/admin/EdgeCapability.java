package org.trestle.node.edge.admin;

import java.util.List;
import org.trestle.node.console.Capability;
import org.trestle.node.console.CommandDefinition;
import org.trestle.node.console.ConsoleCommand;

/** Serves the clients of the enrolled edges on this node, and provides the commands and checks for them. */
public final class EdgeCapability implements Capability {
    private final EdgeCommands.Parts parts;

    public EdgeCapability(EdgeCommands.Parts parts) {
        this.parts = parts;
    }

    @Override
    public String name() {
        return "edges";
    }

    @Override
    public List<ConsoleCommand<?>> commands() {
        return CommandDefinition.bind(EdgeCommands.definitions(), new EdgeCommands(parts));
    }
}
