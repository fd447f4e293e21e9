package org.trestle.feature.apiv1;

import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmCollector;
import org.trestle.admin.alarm.AlarmCollector.ReportedAlarm;
import org.trestle.admin.alarm.AlarmTracker.ActiveAlarm;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.feature.turn.external.ExternalTurnAlarms;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.protocol.xml.Element;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code system/alarms} resource, which lists the alarms of all nodes. */
final class AlarmsResource {
    private final AlarmCollector alarms;

    AlarmsResource(AlarmCollector alarms) {
        this.alarms = alarms;
    }

    HttpRouteResponse list(ApiV1Request request) throws ApiV1Exception, ConsoleException {
        return XmlResponses.ok(request.list(
                "alarms", alarms.now(), reported -> reported.active().alarm().type(), AlarmsResource::element));
    }

    private static Element element(ReportedAlarm reported) {
        ActiveAlarm active = reported.active();
        Alarm alarm = active.alarm();
        Element.Builder element = XmlResponses.of("alarm")
                .attribute("id", active.id())
                .child("type", alarm.type())
                .child("activeTimeSeconds", Long.toString(active.age().toSeconds()))
                .child("failureReason", alarm.reason());
        if (alarm.type().equals(ExternalTurnAlarms.RELAY_UNAVAILABLE)) {
            element.child("turnServer", alarm.about());
        }
        if (!reported.node().isEmpty()) {
            element.child("node", TerminalEscaper.of(reported.node()));
        }
        return element.child("description", TerminalEscaper.of(reported.description()))
                .child("cure", TerminalEscaper.of(alarm.remedy()))
                .build();
    }
}
