/** Tests with third-party clients, libraries and gateways. */
@NullMarked
package org.trestle.deploy.clients;

import org.jspecify.annotations.NullMarked;
