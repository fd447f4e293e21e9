/** The HTTP endpoint that the call bridge and the connector offer to local programs. */
@NullMarked
package org.trestle.bridge.http;

import org.jspecify.annotations.NullMarked;
