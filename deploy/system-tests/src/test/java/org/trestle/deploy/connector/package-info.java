/** Tests of call bridges behind connectors: standbys, handover and pools. */
@NullMarked
package org.trestle.deploy.connector;

import org.jspecify.annotations.NullMarked;
