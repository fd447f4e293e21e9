package org.trestle.feature.adhoc;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.RequestCost;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.xmpp.feature.AdHocCommand;
import org.trestle.xmpp.feature.AdHocStep;
import org.trestle.xmpp.feature.DiscoInfo;
import org.trestle.xmpp.feature.DiscoNodeProvider;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.ImplementedSpecification;
import org.trestle.xmpp.feature.IqHandlerScope;
import org.trestle.xmpp.feature.IqRequest;

/**
 * Implements XEP-0050 for the server. Requesters can discover (XEP-0030) only the commands that they may execute. A
 * command session is kept on the requester's node for a limited time.
 */
public final class AdHocFeature implements Feature {

    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification("XEP-0050", "Ad-Hoc Commands", "1.3.0");
    }

    @Override
    public List<ImplementedSpecification> implemented() {
        return List.of(info(), new ImplementedSpecification("XEP-0004", "Data Forms", "2.13.2"));
    }

    @Override
    public void install(FeatureContext context) {
        CommandSessions sessions = new CommandSessions(context.services());
        context.disco(AdHocStep.COMMANDS, IqHandlerScope.SERVER);
        context.discovery().nodes(new Nodes(context));
        context.iq(
                Iq.Type.SET,
                "command",
                AdHocStep.COMMANDS,
                IqHandlerScope.SERVER,
                AccessRule.LOCAL.costing(RequestCost.KEY_DERIVATION),
                request -> run(context, sessions, request));
    }

    private static void run(FeatureContext context, CommandSessions sessions, IqRequest request) {
        AdHocCommand command =
                commands(context).get(String.valueOf(request.element().attribute("node")));
        Jid requester = request.iq().from();
        if (command == null || requester == null) {
            request.refuse(StanzaError.of(Condition.ITEM_NOT_FOUND, "there is no such command"));
        } else {
            new CommandRequestHandler(sessions, request, requester, command).run();
        }
    }

    private static Map<String, AdHocCommand> commands(FeatureContext context) {
        Map<String, AdHocCommand> commands = new LinkedHashMap<>();
        context.commands().forEach(command -> commands.put(command.node(), command));
        return commands;
    }

    /** Provides the node that lists the commands, and one node for each command (XEP-0050 2.1 to 2.3). */
    private record Nodes(FeatureContext context) implements DiscoNodeProvider {
        @Override
        public @Nullable DiscoInfo description(String node, IqRequest request) {
            if (node.equals(AdHocStep.COMMANDS)) {
                return new DiscoInfo(
                        new DiscoInfo.Identity("automation", "command-list", "Commands"),
                        Set.of(AdHocStep.COMMANDS, "http://jabber.org/protocol/disco#items"));
            }
            AdHocCommand command = visible(node, request);
            return command == null
                    ? null
                    : new DiscoInfo(
                            new DiscoInfo.Identity("automation", "command-node", command.title()),
                            Set.of(AdHocStep.COMMANDS, DataForm.NAMESPACE));
        }

        @Override
        public @Nullable List<DiscoInfo.Item> items(String node, IqRequest request) {
            if (!node.equals(AdHocStep.COMMANDS)) {
                return visible(node, request) == null ? null : List.of();
            }
            Jid server = request.iq().to();
            Jid requester = request.iq().from();
            List<DiscoInfo.Item> items = new ArrayList<>();
            for (AdHocCommand command : context.commands()) {
                if (server != null && requester != null && command.listed() && command.permits(requester)) {
                    items.add(new DiscoInfo.Item(server.toString(), command.node(), command.title()));
                }
            }
            return items;
        }

        private @Nullable AdHocCommand visible(String node, IqRequest request) {
            AdHocCommand command = commands(context).get(node);
            Jid requester = request.iq().from();
            return command != null && requester != null && command.listed() && command.permits(requester)
                    ? command
                    : null;
        }
    }
}
