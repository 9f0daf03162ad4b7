# A shop that signs in with OmniAuth. /login begins, and the callback shows who is signed in.
require 'rack'
require 'omniauth'
require 'omniauth_openid_connect'

shop = ENV.fetch('SHOP')
SWD.url_builder = URI::HTTP # the test's issuer has no certificate

app = Rack::Builder.new do
  use Rack::Session::Pool
  use OmniAuth::Builder do
    provider :openid_connect, issuer: ENV.fetch('ISSUER'),
      discovery: true, scope: [:openid, :profile, :email],
      client_options: { identifier: 'app', secret: ENV.fetch('SECRET'), redirect_uri: "#{shop}/auth/openid_connect/callback" }
  end
  run lambda { |env|
    user = env['omniauth.auth']
    next [200, {}, ["#{user.uid} #{user.info.email}"]] if user

    token = Rack::Protection::AuthenticityToken.token(env['rack.session'])
    [200, {}, [%(<form method="post" action="/auth/openid_connect"><input name="authenticity_token" value="#{token}"></form>)]]
  }
end

Rack::Handler::WEBrick.run(app.to_app, Host: '127.0.0.1', Port: URI(shop).port)
