# Lets a token read the metrics of agents, and also their settings and logs.
agent {
  policy = "read"
}
