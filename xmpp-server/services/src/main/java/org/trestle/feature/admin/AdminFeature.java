package org.trestle.feature.admin;

import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.feature.ImplementedSpecification;

/**
 * Implements XEP-0133 for administrators, and for call bridges that have been granted administration rights. Restart,
 * shutdown and server-wide block lists are not supported; these commands return an error that names an alternative. The
 * command that reads passwords, which the XEP has retracted, is also refused.
 */
public final class AdminFeature implements Feature {

    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification("XEP-0133", "Service Administration", "1.3.1");
    }

    @Override
    public void install(FeatureContext context) {
        FeatureServices services = context.services();
        AdminRights rights = new AdminRights(services);
        new AccountAdminCommands(services, rights).all().forEach(context::command);
        new UserInfoCommands(context, rights).all().forEach(context::command);
        new UserListCommands(services, rights).all().forEach(context::command);
        new NoticeCommands(context, rights).all().forEach(context::command);
        new ServerCommands(services, rights).all().forEach(context::command);
        context.untilClosed(services.cluster().directory().listen(new WelcomeMessageSender(context)));
    }
}
