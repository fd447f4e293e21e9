package org.trestle.edge;

import java.nio.file.Path;
import java.util.Map;
import org.trestle.node.config.ConfigFile;
import org.trestle.node.config.ConfigurationException;
import org.trestle.node.config.NodeConfig;
import org.trestle.node.config.Options;
import org.trestle.node.turn.TurnConfig;
import org.trestle.node.turn.TurnOptions;

/**
 * The validated configuration of an edge.
 *
 * @param given the options that the file sets, without secrets
 */
public record EdgeOptions(NodeConfig node, EdgeConfig edge, TurnConfig turn, Map<String, String> given) {

    /** Loads the configuration, with defaults for the options that the file omits. */
    public static EdgeOptions load(Path file) throws ConfigurationException {
        Options options = ConfigFile.read(file);
        return new EdgeOptions(
                NodeConfig.read(options, null), EdgeConfig.read(options), TurnOptions.read(options), options.given());
    }
}
