package org.trestle.node.web.older;

import io.netty.handler.codec.http.HttpResponseStatus;
import org.trestle.net.http.HttpAnswer;
import org.trestle.node.alarms.Alarm;
import org.trestle.node.alarms.Alarms.Active;
import org.trestle.node.alarms.AllAlarms;
import org.trestle.node.alarms.AllAlarms.Seen;
import org.trestle.node.shell.ConsoleException;
import org.trestle.turn.journal.Printable;
import org.trestle.xmpp.xml.Element;

/** The {@code system/alarms} resource, which lists the alarms of all nodes. */
final class AlarmList implements OlderRoute.Resource {
    private final AllAlarms alarms;

    AlarmList(AllAlarms alarms) {
        this.alarms = alarms;
    }

    @Override
    public HttpAnswer answer(OlderRequest request) throws FailureDetails, ConsoleException {
        if (!request.method().equals("GET")) {
            throw OlderRoute.wrongMethod(request);
        }
        return Xml.answer(
                HttpResponseStatus.OK,
                request.list(
                        "alarms", alarms.now(), seen -> seen.active().alarm().type(), AlarmList::element));
    }

    private static Element element(Seen seen) {
        Active active = seen.active();
        Alarm alarm = active.alarm();
        Element.Builder element = Xml.of("alarm")
                .attribute("id", active.id())
                .child("type", alarm.type())
                .child("activeTimeSeconds", Long.toString(active.age().toSeconds()))
                .child("failureReason", alarm.reason());
        if (alarm.type().equals(Alarm.RELAY_UNAVAILABLE)) {
            element.child("turnServer", alarm.about());
        }
        if (!seen.node().isEmpty()) {
            element.child("node", Printable.of(seen.node()));
        }
        return element.child("description", Printable.of(seen.words()))
                .child("cure", Printable.of(alarm.cure()))
                .build();
    }
}
