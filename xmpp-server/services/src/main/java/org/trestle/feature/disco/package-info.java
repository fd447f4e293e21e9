/** Implements Service Discovery (XEP-0030) for the server and its accounts. */
@NullMarked
package org.trestle.feature.disco;

import org.jspecify.annotations.NullMarked;
