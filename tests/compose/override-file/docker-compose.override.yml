services:
  app:
    environment: { REPLACED: override, ADDED: override }
  extra: { image: box, command: echo added }
