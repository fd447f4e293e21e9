/**
 * The subset of the Cisco Meeting Server 2.x API that operators' scripts use; {@link org.trestle.feature.apiv1.ApiV1Operation}
 * lists it. Requests are forms, responses are XML, and every error is a {@code failureDetails} element. In a PUT, an omitted
 * field is unchanged and an empty field is unset. Passwords are never returned.
 */
@NullMarked
package org.trestle.feature.apiv1;

import org.jspecify.annotations.NullMarked;
