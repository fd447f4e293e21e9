/**
 * The subset of the Cisco Meeting Server 2.x API that operators' scripts use: {@code /api/v1/turnServers},
 * {@code /api/v1/system/configuration/xmpp} and {@code /api/v1/system/alarms}. Requests are forms and responses are
 * XML. In a PUT, an omitted field is unchanged and an empty field is unset. Passwords are never returned.
 */
@NullMarked
package org.trestle.node.web.v1;

import org.jspecify.annotations.NullMarked;
