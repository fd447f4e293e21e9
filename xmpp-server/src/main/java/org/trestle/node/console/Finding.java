package org.trestle.node.console;

import java.util.List;
import java.util.Set;

/**
 * A current or imminent problem that a subsystem of the node has detected.
 *
 * @param layer the layer of the problem; a problem in a lower layer explains problems in higher ones
 * @param stops the functions that fail because of it; empty if everything still works
 * @param description the description, with evidence
 * @param remedy the remedy, often a command to run
 * @param mayStop the functions that are attributed to this problem if their credentials are being refused
 */
public record Finding(
        Layer layer, Set<ServerFunction> stops, String description, String remedy, Set<ServerFunction> mayStop) {

    /** The layers, from lowest to highest. */
    public enum Layer {
        /** Disk, clock, files, ports. */
        MACHINE,
        CLUSTER,
        /** A service that is disabled or not configured. */
        SERVICE,
        CERTIFICATE,
        NAMES,
        /** Secrets and credentials. */
        LOGIN,
        /** The network path between the endpoints. */
        NETWORK
    }

    public static final Fields<Finding> FIELDS = Fields.<Finding>of()
            .with("layer", Schema.TEXT, finding -> finding.layer().name().toLowerCase(java.util.Locale.ROOT))
            .with("stops", Schema.list(Schema.TEXT), Finding::stopped)
            .with("words", Schema.TEXT, Finding::description)
            .with("cure", Schema.TEXT, Finding::remedy);

    public Finding {
        stops = Set.copyOf(stops);
        mayStop = Set.copyOf(mayStop);
    }

    public Finding(Layer layer, Set<ServerFunction> stops, String description, String remedy) {
        this(layer, stops, description, remedy, Set.of());
    }

    /** Returns the JSON names of the functions that fail. */
    public List<String> stopped() {
        return stops.stream().sorted().map(ServerFunction::jsonName).toList();
    }
}
