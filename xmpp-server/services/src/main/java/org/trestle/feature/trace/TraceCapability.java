package org.trestle.feature.trace;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.ImplementedSpecification;

/** Registers the tracing of stanzas with the node. */
public final class TraceCapability {
    public static final Capability<NodeContext> DECLARATION = Capability.builder()
            .feature((earlier, parts) -> new TapFeature(parts.find(StanzaTracer.class)))
            .commands("xmpp trace", TraceCommands::definitions, TraceCapability::commands)
            .build();

    private TraceCapability() {}

    private static TraceCommands commands(NodeContext node) {
        StanzaTracer tracer = new StanzaTracer(node.cluster(), node.timers());
        node.hooks().parts().provide(StanzaTracer.class, tracer);
        return new TraceCommands(node.cluster(), node.accounts(), node.callBridges(), tracer);
    }

    /** Connects each new XMPP server to the tracer, which a server without a node lacks. */
    private record TapFeature(@Nullable StanzaTracer tracer) implements Feature {
        @Override
        public ImplementedSpecification info() {
            return new ImplementedSpecification("urn:trestle:trace:0", "Tracing of stanzas", "0");
        }

        @Override
        public List<ImplementedSpecification> implemented() {
            return List.of();
        }

        @Override
        public void install(FeatureContext context) {
            if (tracer != null) {
                context.services().endpoints().tap().observeWith(tracer);
            }
        }
    }
}
