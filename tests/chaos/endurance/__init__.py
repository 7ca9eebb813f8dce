"""The endurance run: names and connections come and go, and what the nodes hold must level off."""
