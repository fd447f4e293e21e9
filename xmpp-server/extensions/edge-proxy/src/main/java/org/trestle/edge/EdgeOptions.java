package org.trestle.edge;

import java.nio.file.Path;
import org.trestle.runtime.config.ConfigFile;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.LimitOptions;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.config.Options;
import org.trestle.runtime.relay.TurnConfig;
import org.trestle.runtime.relay.TurnOptions;

/**
 * The validated configuration of an edge.
 *
 * @param source all options
 */
public record EdgeOptions(NodeConfig node, EdgeConfig edge, TurnConfig turn, Options source) {

    /** Loads the configuration, with defaults for the options that the file omits. */
    public static EdgeOptions load(Path file) throws ConfigurationException {
        Options options = ConfigFile.read(file);
        LimitOptions.install(options);
        // The nodes store the port of the tunnels when they enroll the edge.
        options.chosenPorts().restore(options.path("trestle.edge.data"), "trestle.edge.tunnel"::equals);
        return read(options);
    }

    /** Validates the options, without applying any. */
    public static EdgeOptions read(Options options) throws ConfigurationException {
        return new EdgeOptions(
                NodeConfig.read(options, null), EdgeConfig.read(options), TurnOptions.read(options), options);
    }
}
